-- Sends prepared requests in turn, each with a new Idempotency-Key. So a token costs wrk no more than an order without.
-- Arguments: a seed, and a file with each request as two pieces that end with a form feed: before and after the key.
dofile(debug.getinfo(1, "S").source:match("@(.*/)") .. "told.lua")

local before, after, count, sent = {}, {}, 0, 0

function init(args)
  for head, rest in assert(io.open(args[2], "rb")):read("*a"):gmatch("([^\f]*)\f([^\f]*)\f") do
    count = count + 1
    before[count], after[count] = head .. args[1] .. "-" .. thread_number .. "-", rest
  end
end

function request()
  local place = sent % count + 1
  sent = sent + 1
  return before[place] .. sent .. after[place]
end
