"""Lists all virtual machines with pyone, and prints their number and the seconds that the call took."""

import os
import sys
import time

import pyone

endpoint, method = sys.argv[1:]
server = pyone.OneServer(endpoint, session=os.environ["SESSION"])
start = time.perf_counter()
pool = getattr(server.vmpool, method)(-2, -1, -1, -1)
print(len(pool.VM), time.perf_counter() - start)
