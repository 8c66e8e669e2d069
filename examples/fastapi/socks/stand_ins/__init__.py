"""STAND-INS for what your shop already has."""
