apiVersion: v2
name: warren
description: Warren, a clustered AMQP 0-9-1 message broker that replaces RabbitMQ
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.23.0-0"
keywords: [amqp, rabbitmq, message-broker]
