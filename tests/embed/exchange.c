/* SPDX-License-Identifier: Apache-2.0
 * A C99 program that uses each part of boato.h. Its argument is the address of a node. It publishes "from c"
 * in the topic "out", and prints the first event of the topic "in". */
#include <boato/boato.h>

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { patience = 30000 };

static void expect(int holds, const char* what) {
  if (holds) return;
  fprintf(stderr, "%s: %s\n", what, boato_error_detail());
  exit(1);
}
#define TRY(call) expect((call) == 0, #call)

static boato_message text(const char* payload) {
  boato_message message = BOATO_MESSAGE_INIT;
  message.payload.data = payload;
  message.payload.size = strlen(payload);
  return message;
}

static int has_text(const boato_item* item, const char* payload) {
  const boato_bytes got = item->message->payload;
  return got.size == strlen(payload) && memcmp(got.data, payload, got.size) == 0;
}

static void use_a_queue(boato_peer* peer) {
  const char* options[] = {"tries=3", NULL};
  const boato_message job = text("job");
  boato_queue* queue = NULL;
  boato_publication* put = NULL;
  boato_item* item = NULL;
  TRY(boato_queue_open(peer, "c-jobs", options, patience, &queue));
  TRY(boato_queue_put(queue, &job, patience, &put));
  TRY(boato_publication_wait(put, patience, NULL));
  TRY(boato_queue_get(queue, patience, &item));
  expect(has_text(item, "job") && item->tries == 1, "the queue's message");
  expect(boato_reply(item, job.payload) == BOATO_NOT_ALLOWED, "a message is no request");
  TRY(boato_ack(item, patience));
  boato_item_free(item);
  boato_publication_free(put);
  boato_queue_free(queue);
}

/* A second peer closes while its consumer holds a message that the program has not seen. */
static void close_a_consumer(boato_peer* peer, boato_options guest) {
  const boato_message job = text("prefetched");
  boato_peer* worker = NULL;
  boato_queue *queue = NULL, *workers_queue = NULL;
  boato_subscription* messages = NULL;
  boato_item* item = NULL;
  struct pollfd arrival = {-1, POLLIN, 0};
  TRY(boato_queue_open(peer, "c-jobs", NULL, patience, &queue));
  TRY(boato_queue_put(queue, &job, patience, NULL));
  TRY(boato_peer_start(guest, patience, &worker));
  TRY(boato_queue_open(worker, "c-jobs", NULL, patience, &workers_queue));
  TRY(boato_queue_consume(workers_queue, 4, &messages));
  arrival.fd = boato_subscription_fd(messages);
  expect(poll(&arrival, 1, patience) == 1, "the consumer gets the message");
  TRY(boato_peer_close(worker, patience));
  TRY(boato_queue_get(queue, patience, &item));
  expect(has_text(item, "prefetched") && item->tries == 1, "an unseen message has had no try");
  TRY(boato_ack(item, patience));
  boato_item_free(item);
  boato_subscription_free(messages);
  boato_queue_free(workers_queue);
  boato_peer_free(worker);
  boato_queue_free(queue);
}

static void use_a_group(boato_peer* peer) {
  const boato_message greeting = text("hello");
  boato_group* group = NULL;
  boato_item* item = NULL;
  char* answer = NULL;
  expect(boato_call(peer, "{\"do\":\"group\",\"group\":\"c\",\"destroy\":true}", patience, NULL) == BOATO_NO_SUCH,
         "a missing group");
  expect(boato_call(peer, "[]", patience, NULL) == BOATO_BAD_CONFIG, "a request that is no object");
  TRY(boato_call(peer, "{\"do\":\"group\",\"group\":\"c\",\"create\":true}", patience, NULL));
  TRY(boato_group_join(peer, "c", patience, &group));
  TRY(boato_call(peer, "{\"do\":\"group\",\"group\":\"c\",\"members\":true}", patience, &answer));
  expect(strstr(answer, boato_peer_id(peer)) != NULL, "the group's members");
  TRY(boato_group_send(group, &greeting, NULL, patience, NULL));
  do {
    boato_item_free(item);
    TRY(boato_group_receive(group, patience, &item));
  } while (item->kind != BOATO_EVENT);
  expect(has_text(item, "hello"), "the group's message");
  boato_item_free(item);
  boato_answer_free(answer);
  boato_group_free(group);
}

int main(int argc, char** argv) {
  char join[300];
  const char* options[] = {join, "guest=true", NULL};
  const boato_attribute answer = {"answer", BOATO_INT, 42, 0, {NULL, 0}};
  boato_message message = text("from c");
  boato_peer* peer = NULL;
  boato_topic* topic = NULL;
  boato_subscription* subscription = NULL;
  boato_publication* publication = NULL;
  boato_item* item = NULL;
  expect(argc == 2, "usage: exchange ADDRESS");
  snprintf(join, sizeof join, "network.join=%s", argv[1]);
  TRY(boato_peer_start(options, patience, &peer));
  expect(boato_request(peer, "nobody", &message, patience, &item) == BOATO_NO_RESPONDERS,
         "a request to nobody");
  use_a_queue(peer);
  close_a_consumer(peer, options);
  use_a_group(peer);

  TRY(boato_subscribe(peer, "in", NULL, patience, &subscription));
  TRY(boato_topic_open(peer, "out", NULL, patience, &topic));
  message.attributes = &answer;
  message.attribute_count = 1;
  TRY(boato_publish(topic, &message, patience, &publication));
  TRY(boato_publication_wait(publication, patience, NULL));
  do {
    boato_item_free(item);
    TRY(boato_next(subscription, patience, &item));
  } while (item->kind != BOATO_EVENT);
  printf("%.*s\n", (int)item->message->payload.size, (const char*)item->message->payload.data);

  TRY(boato_peer_close(peer, patience));
  boato_peer_free(peer);
  expect(boato_publish(topic, &message, 0, NULL) == BOATO_CLOSED, "a topic that outlives its peer");
  boato_item_free(item);
  boato_publication_free(publication);
  boato_topic_free(topic);
  boato_subscription_free(subscription);
  return 0;
}
