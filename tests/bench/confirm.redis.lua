-- One confirm of the usual stack. Answers the order; 0 if there is none, or if another payment has confirmed it.
-- KEYS: of the order. ARGV: the payment.
local order = redis.call('HMGET', KEYS[1], 'order', 'payment')
if not order[1] or (order[2] and order[2] ~= ARGV[1]) then
  return 0
end
redis.call('HSET', KEYS[1], 'payment', ARGV[1])
return order[1]
