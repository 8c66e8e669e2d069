-- Whole purchases: a hold with UUIDs as buyer and key, a reference and metadata, then a confirm with a payment id. Only confirms count.
--   wrk -t1 -c512 -d2m --latency -s tests/bench/purchases.lua http://127.0.0.1:7110 -- $RANDOM$RANDOM sku
dofile(debug.getinfo(1, "S").source:match("@(.*/)") .. "told.lua")

count_purchases()

local random, sku = math.random, "bench"

function init(args)
  seed_random(args[1])
  sku = args[2] or sku
end

local function uuid()
  return string.format("%04x%04x-%04x-4%03x-8%03x-%06x%06x", random(0, 0xffff), random(0, 0xffff), random(0, 0xffff), random(0, 0xfff),
    random(0, 0xfff), random(0, 0xffffff), random(0, 0xffffff))
end

function request()
  local id = next_held()
  if id then
    return post("/v1/orders/" .. id .. "/confirm", '{"payment":"pi_' .. uuid() .. '"}')
  end
  local key = uuid()
  local notes = ',"reference":"WEB-' .. key:sub(1, 13) .. '","metadata":{"channel":"web","price":12900}'
  local body = '{"buyer":"' .. uuid() .. '","lines":[{"sku":"' .. sku .. '","quantity":1}]' .. notes .. "}"
  return post("/v1/orders", body, "Idempotency-Key: " .. key .. "\r\n")
end

function response(status, _, body)
  note_response(status == 201 and body:match('^{"id":"(%w+)"'), status == 200 and body:find('"status":"confirmed"', 1, true))
end
