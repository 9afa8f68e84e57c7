"""A gpiozero program that a test dictates: evaluates each line of its input, and prints the value as JSON."""

import json
import sys

import gpiozero

names = dict(vars(gpiozero))
for line in sys.stdin:
    print(json.dumps(eval(line, names), default=repr), flush=True)
