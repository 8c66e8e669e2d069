-- For wrk with one thread: each request joins a line as a new buyer. The argument makes the names differ between runs.

local prefix, count = "", 0
local headers = { ["Content-Type"] = "application/json" }

function init(args)
  prefix = args[1]
end

function request()
  count = count + 1
  return wrk.format("POST", nil, headers, string.format('{"buyer":"%s-%08d"}', prefix, count))
end
