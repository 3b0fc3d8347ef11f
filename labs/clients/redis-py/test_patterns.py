"""Tests all patterns on real nodes: `python test_patterns.py SERVER FIRST_PORT [unittest's options]`."""

import sys
import unittest

MODULES = ["test_safe_retry", "test_read_own_writes", "test_subscriber"]

unittest.main(module=None, argv=[sys.argv[0], *sys.argv[3:], *MODULES])
