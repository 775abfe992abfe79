/* SPDX-License-Identifier: Apache-2.0
 * The C side of run.py, which describes the steps. Its argument is an invitation. */
#include <boato/boato.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PATIENCE = 60000 };
static boato_peer* peer;
static char step[64], name[64], word[64];
static boato_message message = BOATO_MESSAGE_INIT;

static void must(int code) {
  if (code == 0) return;
  fprintf(stderr, "%s\n", boato_error_detail());
  _exit(1);
}

static int is(const char* text, const char* other) { return strcmp(text, other) == 0; }

static void print_payload(const boato_item* item) {
  printf("%.*s ", (int)item->message->payload.size, (const char*)item->message->payload.data);
}

static int receipt(boato_publication* sent) {
  uint64_t number = 0;
  must(boato_publication_wait(sent, PATIENCE, &number));
  boato_publication_free(sent);
  return (int)number;
}

static void declare(void) {
  const char* options[] = {"order=total", "durability=disk", NULL, NULL};
  if (is(word, "aged")) options[2] = "retain_for=10m";
  if (is(word, "counted")) options[2] = "retain_count=1000";
  if (is(word, "split")) options[2] = "partitions=3";
  must(boato_topic_open(peer, name, options, PATIENCE, NULL));
}

static void consume(void) {
  const char* options[] = {"from=beginning", "durable=shared", NULL};
  boato_subscription* events;
  boato_item* item;
  must(boato_subscribe(peer, name, options, PATIENCE, &events));
  for (int count = atoi(word); count > 0; boato_item_free(item)) {
    must(boato_next(events, PATIENCE, &item));
    if (item->kind != BOATO_EVENT) continue;
    printf("%s:", item->topic);
    print_payload(item);
    --count;
  }
  must(boato_commit(events, PATIENCE));
  boato_subscription_free(events);
}

static void use_topic(void) {
  const boato_message pair[] = {message, message};
  boato_topic* topic;
  boato_publication* sent;
  boato_page* page;
  boato_log_bounds bounds;
  must(boato_topic_open(peer, name, NULL, PATIENCE, &topic));
  if (is(step, "publish")) {
    must(boato_publish(topic, &message, PATIENCE, &sent));
    receipt(sent);
  } else if (is(step, "pair")) {
    must(boato_publish_all(topic, pair, 2, NULL, PATIENCE, &sent));
    printf("%d", receipt(sent));
  } else {
    must(boato_read(topic, (uint64_t)atoi(word), 1 << 20, PATIENCE, &page));
    for (size_t i = 0; i < page->count; ++i) print_payload(page->items[i]);
    boato_page_free(page);
    must(boato_bounds(topic, 0, PATIENCE, &bounds));
    printf("%d", (int)bounds.last);
  }
  boato_topic_free(topic);
}

static void use_queue(void) {
  const char* options[] = {"durable=true", "lease=3s", "bytes=1MiB", NULL};
  boato_queue* queue;
  boato_publication* sent;
  boato_subscription* messages;
  boato_item* item;
  must(boato_queue_open(peer, name, options, PATIENCE, &queue));
  if (is(step, "put")) {
    must(boato_queue_put(queue, &message, PATIENCE, &sent));
    receipt(sent);
  } else {
    must(boato_queue_consume(queue, 4, &messages));
    must(boato_next(messages, PATIENCE, &item));
    sleep((unsigned)atoi(word));
    must(boato_ack(item, PATIENCE));
    print_payload(item);
    printf("%d", (int)item->tries);
    boato_item_free(item);
    boato_subscription_free(messages);
  }
  boato_queue_free(queue);
}

static void ask(void) {
  boato_page* replies;
  must(boato_request_all(peer, name, &message, 0, PATIENCE, &replies));
  printf("%d", (int)replies->count);
  boato_page_free(replies);
}

int main(int argc, char** argv) {
  char invitation[256];
  const char* options[] = {invitation, NULL};
  if (argc != 2) return 2;
  snprintf(invitation, sizeof invitation, "invitation=%s", argv[1]);
  must(boato_peer_start(options, PATIENCE, &peer));
  while (scanf("%63s %63s %63s", step, name, word) == 3) {
    message.payload = message.key = (boato_bytes){word, strlen(word)};
    if (is(step, "declare"))
      declare();
    else if (is(step, "consume"))
      consume();
    else if (is(step, "put") || is(step, "work"))
      use_queue();
    else if (is(step, "ask"))
      ask();
    else
      use_topic();
    puts("");
    fflush(stdout);
  }
  boato_peer_free(peer);
  return 0;
}
