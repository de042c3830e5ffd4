"""An AMQP client that sends exactly what a test says."""
