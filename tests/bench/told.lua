-- The line that every script here ends with; `expected` counts the answers as they should be. The others include this file.
function tell(summary, latency, expected)
  local errors = summary.errors
  local seconds = summary.duration / 1e6
  io.write(string.format("requests %d  seconds %.3f  per_second %.0f  expected %d  non_2xx %d  lost %d  p50_ms %.3f  p99_ms %.3f\n",
    summary.requests, seconds, summary.requests / seconds, expected, errors.status,
    errors.connect + errors.read + errors.write + errors.timeout, latency:percentile(50) / 1000, latency:percentile(99) / 1000))
end

-- Only refusals are wanted where refusals are measured.
function done(summary, latency)
  tell(summary, latency, summary.requests - summary.errors.status)
end

-- HOLDFAST_BENCH_TARGETS names more than one server, as host:port separated by commas: threads take them in turn.
local threads = {}

function setup(thread)
  table.insert(threads, thread)
  thread:set("thread_number", #threads)
  local targets = {}
  for host, port in string.gmatch(os.getenv("HOLDFAST_BENCH_TARGETS") or "", "([^:,]+):(%d+)") do
    table.insert(targets, wrk.lookup(host, port)[1])
  end
  if #targets > 0 then
    thread.addr = targets[(#threads - 1) % #targets + 1]
  end
end

-- Orders of one unit of one SKU, each with a buyer and a key that no other order of any run has, given a seed of its own for each run.
local prefix, sku, n = "0-", "bench", 0

function orders_of(seed, of)
  prefix = (seed or "0") .. "-" .. (thread_number or 1) .. "-"
  sku = of or sku
end

-- HOLDFAST_BENCH_KEY is the key that they carry, if any.
local key = os.getenv("HOLDFAST_BENCH_KEY")
local authorization = key and "Bearer " .. key

function order()
  n = n + 1
  local id = prefix .. n
  local body = '{"buyer":"b' .. id .. '","lines":[{"sku":"' .. sku .. '","quantity":1}]}'
  local headers = { ["Content-Type"] = "application/json", ["Idempotency-Key"] = "k" .. id, Authorization = authorization }
  return wrk.format("POST", "/v1/orders", headers, body)
end

-- The rest is for purchases, each a hold and then a confirm.

function seed_random(seed)
  math.randomseed(tonumber(seed or "0") * 64 + thread_number)
end

-- Cheaper than wrk.format. `headers` are whole lines.
local head = " HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"
  .. (authorization and "Authorization: " .. authorization .. "\r\n" or "")

function post(path, body, headers)
  return "POST " .. path .. head .. (headers or "") .. "Content-Length: " .. #body .. "\r\n\r\n" .. body
end

-- The counts are global, so that `done` can read them from each thread.
local held = {}
confirmed, failed = 0, 0

function next_held()
  return table.remove(held)
end

function note_response(held_id, is_confirmed)
  if held_id then
    table.insert(held, held_id)
  elseif is_confirmed then
    confirmed = confirmed + 1
  else
    failed = failed + 1
  end
end

-- Makes the last line count purchases instead of requests. Latencies are still those of single requests.
function count_purchases()
  function done(summary, latency)
    local purchases, failures = 0, 0
    for _, thread in ipairs(threads) do
      purchases, failures = purchases + thread:get("confirmed"), failures + thread:get("failed")
    end
    summary.requests = purchases + failures
    tell(summary, latency, purchases)
  end
end
