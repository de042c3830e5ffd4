"""The RabbitMQ that install.sh installs."""

from tests.support.paths import CACHE
from tests.support.rabbitmq import RabbitMQ


class Reference(RabbitMQ):
    """The release whose behaviour Warren has. It needs one core at most."""

    programs = (CACHE / "rabbitmq-3.13.7/bin",)
    installer = "tests/differential/install.sh"
    plugins = ("rabbitmq_management", "rabbitmq_federation_management", "rabbitmq_shovel_management")
    erlang_flags = "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none"
