"""A move from RabbitMQ to Warren under load."""
