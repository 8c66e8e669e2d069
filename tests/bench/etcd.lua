-- Purchases as two transactions through etcd's JSON gateway, with no service in front of it.
--
-- The hold takes a unit that has no order yet, if the buyer has none: one key for each unit, so that no buyers collide on a counter. It
-- writes the order under that key, and two more keys for lookups. That of the buyer also keeps the Idempotency-Key and the limit. The confirm
-- replaces the order if it is unchanged.
--
-- Keys and values are base64 in the gateway. These texts are taken for such, so that wrk encodes nothing: 24 characters are 18 bytes.
dofile(debug.getinfo(1, "S").source:match("@(.*/)") .. "told.lua")

count_purchases()

-- As long as the JSON of a held order, and of a paid one.
local random, held, paid = math.random, string.rep("b3Jk", 52), string.rep("b3Jk", 69)

function init(args)
  seed_random(args[1])
end

local function id()
  return string.format("%06x%06x%06x%06x", random(0, 0xffffff), random(0, 0xffffff), random(0, 0xffffff), random(0, 0xffffff))
end

-- The read names the order in the response: wrk does not say which request a response belongs to.
local hold = '{"compare":[{"key":"UNIT","target":"VERSION","version":0},'
  .. '{"key":"BUYER","range_end":"BUYER////","target":"VERSION","version":0}],'
  .. '"success":[{"request_put":{"key":"UNIT","value":"' .. held .. '"}},{"request_put":{"key":"BUYERKEY","value":"UNIT"}},'
  .. '{"request_put":{"key":"REFERENCEUNIT"}},{"request_range":{"key":"UNIT","keys_only":true}}]}'
local confirm = '{"compare":[{"key":"UNIT","target":"VERSION","version":1}],"success":[{"request_put":{"key":"UNIT","value":"' .. paid .. '"}}]}'

function request()
  local unit = next_held()
  if unit then
    return post("/v3/kv/txn", (confirm:gsub("UNIT", unit)))
  end
  local buyer, key = "buye" .. id(), id()
  local names = { UNIT = "unit" .. id(), BUYER = buyer, BUYERKEY = buyer .. key }
  names.REFERENCEUNIT = "refe" .. key .. names.UNIT
  return post("/v3/kv/txn", (hold:gsub("%u+", names)))
end

function response(status, _, body)
  local succeeded = status == 200 and body:find('"succeeded":true', 1, true)
  note_response(succeeded and body:match('"key":"(%w+)"'), succeeded)
end
