"""The calls, and the loop that repeats them."""
