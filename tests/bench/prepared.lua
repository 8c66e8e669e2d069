-- Sends prepared requests in turn, each with a new Idempotency-Key. So a token costs wrk no more than an order without.
-- Arguments: a seed, and a file with each request as two pieces that end with a form feed: before and after the key.
-- With three more it sends only in every other slice of time, so that a second wrk can have the slices between: the start of its first
-- slice in milliseconds since 1970, the milliseconds of a slice, and how many it gets.
dofile(debug.getinfo(1, "S").source:match("@(.*/)") .. "told.lua")

local ffi = require("ffi")
ffi.cdef([[
  int gettimeofday(long *time, void *zone);
  int usleep(unsigned microseconds);
]])

local before, after, count, sent = {}, {}, 0, 0
local start, slice, slices
local time = ffi.new("long[2]")

function init(args)
  for head, rest in assert(io.open(args[2], "rb")):read("*a"):gmatch("([^\f]*)\f([^\f]*)\f") do
    count = count + 1
    before[count], after[count] = head .. args[1] .. "-" .. thread_number .. "-", rest
  end
  start, slice, slices = tonumber(args[3]), tonumber(args[4]), tonumber(args[5])
end

-- Blocks the whole thread, with all its connections.
local function wait_for_slice()
  ffi.C.gettimeofday(time, nil)
  local since = tonumber(time[0]) * 1000 + tonumber(time[1]) / 1000 - start
  local number = math.max(0, math.floor((since + slice) / (2 * slice)))
  if number >= slices then
    wrk.thread:stop()
  elseif since < number * 2 * slice then
    ffi.C.usleep((number * 2 * slice - since) * 1000)
  end
end

function request()
  -- wrk asks for the first request before it connects.
  if start and sent > 0 then
    wait_for_slice()
  end
  local place = sent % count + 1
  sent = sent + 1
  return before[place] .. sent .. after[place]
end
