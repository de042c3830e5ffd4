"""Makes most requests of Schemathesis name the objects of described_api.populated(). Random names would find none."""

import os
import random

import hypothesis
import schemathesis

EXISTING_SHARE = 0.9
# Schemathesis also tries names that it has seen. A change of this user would lock it out.
OWN_USER = "guest"
QUEUES = ["x", "other", "stream", "parts"]
EXISTING_NAMES = {
    "vhost": ["%2F"],
    "name": ["x", *QUEUES, "later"],
    "queue": QUEUES,
    "destination": QUEUES,
    "exchange": ["x", "later"],
    "component": ["shovel", "federation-upstream"],
    "cluster": ["DEFAULT"],
    "ip": ["10.0.0.1"],
    **{name: [os.environ["NODE_NAME"]] for name in ("node", "member")},
    **{name: ["x"] for name in ("source", "group", "user", "username", "service", "properties_key")},
}

# The search for better inputs ends with an IndexError in Hypothesis 6.179. Without targets, it does not run.
hypothesis.target = lambda observation, **_: observation


@schemathesis.hook
def before_call(_context, case, **_options):
    # Equal inputs must give equal requests, so that Hypothesis can repeat a failure.
    choices = random.Random(repr((case.path_parameters, case.query, case.body)))
    for name, value in (case.path_parameters or {}).items():
        if name in EXISTING_NAMES and (value == OWN_USER or choices.random() < EXISTING_SHARE):
            case.path_parameters[name] = choices.choice(EXISTING_NAMES[name])
