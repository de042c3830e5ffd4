// A work queue that loses no task when a node or a worker fails.
//
//	go build
//	./work-queue work            # processes tasks until Ctrl-C; start as many workers as you like
//	seq 100 | ./work-queue send  # sends each line as a task
//
// AMQP_URLS is a comma-separated list of node URLs. It defaults to the cluster that `tools/run --nodes 3` starts.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

const queue = "tasks"

// withFailover calls action on each node in turn, until it returns without an error.
func withFailover(action func(*amqp.Channel) error) {
	list := os.Getenv("AMQP_URLS")
	if list == "" {
		list = "amqp://localhost:5672,amqp://localhost:5673,amqp://localhost:5674"
	}
	urls := strings.Split(list, ",")
	for node := 0; ; node = (node + 1) % len(urls) {
		err := atNode(urls[node], action)
		if err == nil {
			return
		}
		log.Printf("node %d: %v; trying the next node", node+1, err)
		time.Sleep(time.Second)
	}
}

func atNode(url string, action func(*amqp.Channel) error) error {
	// Heartbeats detect a node that fails without closing the connection.
	connection, err := amqp.DialConfig(url, amqp.Config{Heartbeat: 10 * time.Second})
	if err != nil {
		return err
	}
	defer connection.Close()
	channel, err := connection.Channel()
	if err != nil {
		return err
	}
	const durable = true
	if _, err := channel.QueueDeclare(queue, durable, false, false, false, amqp.Table{"x-queue-type": "quorum"}); err != nil {
		return err
	}
	return action(channel)
}

func send() {
	lines := bufio.NewScanner(os.Stdin)
	hasTask := lines.Scan()
	withFailover(func(channel *amqp.Channel) error {
		if err := channel.Confirm(false); err != nil {
			return err
		}
		returned := channel.NotifyReturn(make(chan amqp.Return, 1))
		for ; hasTask; hasTask = lines.Scan() {
			const mandatory = true
			task := amqp.Publishing{DeliveryMode: amqp.Persistent, Body: lines.Bytes()}
			confirm, err := channel.PublishWithDeferredConfirmWithContext(context.Background(), "", queue, mandatory, false, task)
			if err != nil {
				return err
			}
			// A return arrives before its confirm. After an error, the task is resent on the next connection.
			if !confirm.Wait() || len(returned) > 0 {
				return errors.New("the queue did not accept the task")
			}
			fmt.Println("sent", lines.Text())
		}
		return nil
	})
	if err := lines.Err(); err != nil {
		log.Fatal(err)
	}
}

// perform is where your work goes. A task can be delivered twice after a failure, so the work must be idempotent.
func perform(task string) {
	time.Sleep(20 * time.Millisecond)
	fmt.Println("done", task)
}

func consume(channel *amqp.Channel) error {
	if err := channel.Qos(10, 0, false); err != nil {
		return err
	}
	const autoAck = false
	deliveries, err := channel.Consume(queue, "", autoAck, false, false, false, nil)
	if err != nil {
		return err
	}
	for delivery := range deliveries {
		perform(string(delivery.Body))
		// Acknowledge the task only after the work is done.
		if err := delivery.Ack(false); err != nil {
			return err
		}
	}
	return errors.New("the channel was closed, or the broker canceled the consumer")
}

func main() {
	switch strings.Join(os.Args[1:], " ") {
	case "send":
		send()
	case "work":
		withFailover(consume)
	default:
		log.Fatal("usage: work-queue send|work")
	}
}
