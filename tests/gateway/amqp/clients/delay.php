<?php
// SPDX-License-Identifier: Apache-2.0
// A delayed message, with the declarations of Symfony Messenger. It is sent at the first port, and consumed at the second.
require 'PhpAmqpLib/autoload.php';

use PhpAmqpLib\Connection\AMQPStreamConnection;
use PhpAmqpLib\Message\AMQPMessage;
use PhpAmqpLib\Wire\AMQPTable;

$sender = (new AMQPStreamConnection('127.0.0.1', $argv[1], 'guest', 'guest'))->channel();
$sender->exchange_declare('messages', 'fanout', false, true, false);
$sender->exchange_declare('delays', 'direct', false, true, false);
$sender->queue_declare('messages', false, true, false, false);
$sender->queue_bind('messages', 'messages');
$sender->queue_declare('delay_200', false, true, false, false, false, new AMQPTable([
    'x-message-ttl' => 200, 'x-expires' => 10200, 'x-dead-letter-exchange' => 'messages', 'x-dead-letter-routing-key' => '']));
$sender->queue_bind('delay_200', 'delays', 'delay_200');
$sender->basic_publish(new AMQPMessage('later', ['delivery_mode' => 2]), 'delays', 'delay_200');

$worker = (new AMQPStreamConnection('127.0.0.1', $argv[2], 'guest', 'guest'))->channel();
$worker->basic_qos(0, 1, false);
$worker->basic_consume('messages', '', false, false, false, false, function ($message) {
    echo $message->body, "\n";
    $message->ack();
});
$worker->wait();
