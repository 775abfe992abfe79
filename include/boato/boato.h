/* SPDX-License-Identifier: Apache-2.0
 * The C API, in the shared library libboato_c (pkg-config: boato-c; CMake: boato::c). It needs C99.
 *
 * Functions return 0, or a code of enum boato_error. Any thread may call them, and the library never calls
 * back. Strings are UTF-8. A timeout is in milliseconds. Every handle has a function that frees it and
 * accepts NULL. A handle may outlive its peer, and then answers BOATO_CLOSED. A forked child must not use
 * or free its parent's handles. dlclose leaves the library loaded.
 */
#ifndef BOATO_BOATO_H
#define BOATO_BOATO_H

/* NOLINTBEGIN: this is C */
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum boato_error {
  BOATO_WOULD_BLOCK = 1,
  BOATO_TIMEOUT, /* after a publish the outcome is unknown */
  BOATO_CLOSED,
  BOATO_UNREACHABLE,
  BOATO_NO_QUORUM,
  BOATO_EXPECT_FAILED,
  BOATO_CONFLICT,
  BOATO_NOT_ALLOWED,
  BOATO_NO_SUCH,
  BOATO_NO_RESPONDERS,
  BOATO_TOO_LARGE,
  BOATO_BAD_NAME,
  BOATO_BAD_PREDICATE,
  BOATO_BAD_CONFIG,
  BOATO_DISK_FULL,
  BOATO_FENCED,
  BOATO_WRONG_THREAD,
  BOATO_INTERNAL,
  BOATO_QUEUE_FULL
};

typedef struct boato_peer boato_peer;
typedef struct boato_topic boato_topic;
typedef struct boato_queue boato_queue;
typedef struct boato_subscription boato_subscription;
typedef struct boato_publication boato_publication;
typedef struct boato_port boato_port;
typedef struct boato_group boato_group;

/* A list of "name=value" strings that ends with NULL. NULL is an empty list. An unknown name is an error. */
typedef const char* const* boato_options;

/* It has no terminating NUL. */
typedef struct boato_bytes {
  const void* data;
  size_t size;
} boato_bytes;

enum boato_type { BOATO_NIL, BOATO_BOOL, BOATO_INT, BOATO_REAL, BOATO_TEXT, BOATO_BYTES };

typedef struct boato_attribute {
  const char* name;
  int type;          /* enum boato_type */
  int64_t integer;   /* BOATO_BOOL and BOATO_INT */
  double real;       /* BOATO_REAL */
  boato_bytes bytes; /* BOATO_TEXT and BOATO_BYTES */
} boato_attribute;

/* Later releases append fields. Start with: boato_message message = BOATO_MESSAGE_INIT; */
typedef struct boato_message {
  size_t size; /* of this struct */
  boato_bytes payload, key;
  const char* content_type; /* may be NULL */
  const boato_attribute* attributes;
  size_t attribute_count;
  int64_t ttl_ms; /* 0: as long as the topic retains */
} boato_message;
#define BOATO_MESSAGE_INIT \
  { sizeof(boato_message), {NULL, 0}, {NULL, 0}, NULL, NULL, 0, 0 }

enum boato_kind { BOATO_EVENT, BOATO_GAP, BOATO_STATUS, BOATO_EVENTS };

/* What a subscription, a queue or a request returns. Only the library makes items, and later releases append
 * fields. All pointers are valid until boato_item_free. */
typedef struct boato_item {
  int kind; /* enum boato_kind */
  const char* topic;
  const char* publisher; /* a peer id, or "" */
  uint64_t incarnation;
  uint64_t seq;       /* in the publisher's stream; of a gap, the first missing one */
  uint64_t number;    /* in the topic's total order; 0: it has none */
  int64_t time_us;    /* by the publisher's clock */
  uint64_t missing;   /* of a gap: how many events will not come */
  uint32_t tries;     /* of a queue's message, this delivery included */
  const char* state;  /* of a gap its reason, such as "lost"; of a status its kind, such as "no_quorum" */
  const char* detail; /* of a status */
  const boato_message* message; /* empty unless it is an event */
} boato_item;

/* Several items. They are valid until boato_page_free. */
typedef struct boato_page {
  const boato_item* const* items;
  size_t count;
  uint64_t next; /* of boato_read: the first number of the next page */
  int end;       /* of boato_read: the page reaches every event that was committed before the call */
} boato_page;

typedef struct boato_log_bounds {
  uint64_t first, last; /* the retained numbers; `first` is last + 1 if there is none */
  uint64_t checkpoint;  /* 0: none is known */
  uint64_t at_time;     /* the first retained event at the given time or later, or last + 1 */
} boato_log_bounds;

const char* boato_version(void);
/* Such as "no_quorum". */
const char* boato_error_name(int error);
/* The cause of this thread's last error, in a sentence. It is valid until the thread's next call. */
const char* boato_error_detail(void);

/* Starts a peer, and waits until it has joined. The options are node.name, node.data_dir, node.memory_max,
 * invitation (a file of `boato invite`, or its line), guest and node.leaf (true or false), log.level (info or
 * debug), and the configuration keys of [network], [limits], [replicas], [outbox] and [access]. With
 * network.discover=true and a network.key_file, peers on one network segment find each other. */
int boato_peer_start(boato_options options, int64_t timeout_ms, boato_peer** peer);
/* The same in two steps, for a peer that may start before the peers that it joins. It keeps dialling them. */
int boato_peer_launch(boato_options options, boato_peer** peer);
int boato_peer_wait_joined(boato_peer* peer, int64_t timeout_ms);
const char* boato_peer_id(const boato_peer* peer);
/* The first address that it listens on, or "". */
const char* boato_peer_address(const boato_peer* peer);
/* Waits until other peers hold what was published, and leaves. BOATO_TIMEOUT: some events were not
 * acknowledged. */
int boato_peer_close(boato_peer* peer, int64_t timeout_ms);
void boato_peer_free(boato_peer* peer);

/* With options, it declares the topic. They are partitions, compact, and the keys of a [topics] table in the
 * configuration file, such as order, durability and retain_for. "signed=false" makes it unsigned. */
int boato_topic_open(boato_peer* peer, const char* name, boato_options options, int64_t timeout_ms,
                     boato_topic** topic);
/* Waits until so many other peers subscribe. */
int boato_topic_wait_subscribers(boato_topic* topic, size_t count, int64_t timeout_ms);
void boato_topic_free(boato_topic* topic);

/* Waits only for room. `publication` may be NULL if the receipt is of no interest. */
int boato_publish(boato_topic* topic, const boato_message* message, int64_t timeout_ms,
                  boato_publication** publication);
/* The options are to (a peer id), members (a predicate on the members' attributes), any (random, nearest or
 * least-loaded), expect (the number at which a totally ordered topic must be), receipt (accepted, stored,
 * ordered or all), and producer with sequence (a duplicate is dropped, and its receipt has the number 0). */
int boato_publish_with(boato_topic* topic, const boato_message* message, boato_options options,
                       int64_t timeout_ms, boato_publication** publication);
/* Publishes a payload without metadata. It does not wait for room, and fails with BOATO_WOULD_BLOCK instead.
 */
int boato_try_publish(boato_topic* topic, const void* payload, size_t size, boato_publication** publication);
/* The same for `count` payloads that follow each other in `data`. It stops at the first failure, and returns
 * it.
 * `*accepted` counts the published ones. Unless that is 0, `*publication` stands for the last of them. */
int boato_try_publish_many(boato_topic* topic, const void* data, const uint32_t* sizes, size_t count,
                           size_t* accepted, boato_publication** publication);
/* The publication of one payload of that call. */
int boato_publication_at(const boato_publication* many, size_t index, boato_publication** publication);
/* Publishes 1 to 65,536 messages with one time to live in a totally ordered topic. They get adjacent numbers,
 * or none does. The receipt is that of the last one. The options are receipt, producer and sequence. */
int boato_publish_all(boato_topic* topic, const boato_message* messages, size_t count, boato_options options,
                      int64_t timeout_ms, boato_publication** publication);
/* Waits for the receipt. `number` may be NULL; it gets the place in the total order, or 0. */
int boato_publication_wait(boato_publication* publication, int64_t timeout_ms, uint64_t* number);
void boato_publication_free(boato_publication* publication);

/* Reads a totally ordered topic from a number on, until the payloads reach `bytes_max`. The page has the
 * gaps, and then the events. It does not wait for new events. */
int boato_read(boato_topic* topic, uint64_t first, size_t bytes_max, int64_t timeout_ms, boato_page** page);
void boato_page_free(boato_page* page);
/* `time_us` is 0, or the time for `at_time`. */
int boato_bounds(boato_topic* topic, int64_t time_us, int64_t timeout_ms, boato_log_bounds* bounds);

/* The options are where, durable, group, commit (after or manual) and from (now, beginning, last, last:10,
 * a number, 5m-ago or a UTC time). For a name without wildcards it waits until no later event is missed, and
 * fails with BOATO_NOT_ALLOWED if the topic has no such history or cursor. A pattern gives a status
 * "ready" for each topic. */
int boato_subscribe(boato_peer* peer, const char* pattern, boato_options options, int64_t timeout_ms,
                    boato_subscription** subscription);
/* Errors: BOATO_TIMEOUT (there is no item), BOATO_CLOSED. */
int boato_next(boato_subscription* subscription, int64_t timeout_ms, boato_item** item);
/* For language bindings: like boato_next, but waiting events come as one item of the kind BOATO_EVENTS. Its
 * payload is frame 5 of the manual's page control.md. Commit with boato_commit_event. */
int boato_next_events(boato_subscription* subscription, int64_t timeout_ms, boato_item** item);
/* For event loops. After boato_next has returned BOATO_TIMEOUT, it becomes readable when there is an item. */
int boato_subscription_fd(const boato_subscription* subscription);
/* For durable subscriptions and groups: all items so far are processed. */
int boato_commit(boato_subscription* subscription, int64_t timeout_ms);
/* The same up to one event, whose id is "PUBLISHER:INCARNATION:SEQ". With the timeout 0 it does not wait. */
int boato_commit_event(boato_subscription* subscription, const char* topic, const char* id,
                       int64_t timeout_ms);
/* Continues at a position, which is written as for the option from. */
int boato_seek(boato_subscription* subscription, const char* to, int64_t timeout_ms);
void boato_subscription_free(boato_subscription* subscription);
/* It gives back a queue's message that was not settled, and declines a request that was not answered. */
void boato_item_free(boato_item* item);

/* With options, it creates the queue unless it exists: durable, durability, replicas, lease, tries,
 * dead_letter, discard, depth, keyed, place, priority, priority_max, single_consumer, bytes, drop_oldest, and
 * for a binding: bind, where, from. */
int boato_queue_open(boato_peer* peer, const char* name, boato_options options, int64_t timeout_ms,
                     boato_queue** queue);
/* Like boato_publish. The receipt says that the message is in the queue. */
int boato_queue_put(boato_queue* queue, const boato_message* message, int64_t timeout_ms,
                    boato_publication** publication);
/* The options are delay (such as 5s) and once (for ten minutes, a put with the same text adds no message). */
int boato_queue_put_with(boato_queue* queue, const boato_message* message, boato_options options,
                         int64_t timeout_ms, boato_publication** publication);
/* The peer extends the lease until the item is settled or freed. */
int boato_queue_get(boato_queue* queue, int64_t timeout_ms, boato_item** item);
/* The subscription's items are messages, like those of boato_queue_get. Up to `prefetch` are unsettled at a
 * time. When it is freed or the peer closes, the messages that it still holds go back without a try. */
int boato_queue_consume(boato_queue* queue, uint32_t prefetch, boato_subscription** messages);
void boato_queue_free(boato_queue* queue);
/* For an item of boato_queue_get. BOATO_FENCED: its lease had expired. */
int boato_ack(boato_item* item, int64_t timeout_ms);
int boato_nack(boato_item* item, int64_t delay_ms, int64_t timeout_ms);
int boato_extend(boato_item* item, int64_t by_ms, int64_t timeout_ms);
/* The peer stops extending the lease. */
int boato_let_expire(boato_item* item);
/* Gives back a message on which no work has begun. That is no try. It does not wait. */
int boato_release(boato_item* item);

int boato_request(boato_peer* peer, const char* name, const boato_message* message, int64_t timeout_ms,
                  boato_item** reply);
/* Waits for so many replies, or with 0 for those of all responders. If only some come, it returns those. */
int boato_request_all(boato_peer* peer, const char* name, const boato_message* message, size_t replies,
                      int64_t timeout_ms, boato_page** page);
/* The subscription's items are requests. Responders with the same group share them; `group` may be NULL. */
int boato_respond(boato_peer* peer, const char* pattern, const char* group, boato_subscription** requests);
int boato_reply(boato_item* request, boato_bytes payload);
/* The requester gets BOATO_NOT_ALLOWED with this reason. */
int boato_fail(boato_item* request, const char* reason);

/* Opens a group for sending. boato_call creates and destroys groups, and lists their members. */
int boato_group_open(boato_peer* peer, const char* name, boato_group** group);
/* Also makes the peer a member, until the handle is freed. It misses no message that is sent afterwards. */
int boato_group_join(boato_peer* peer, const char* name, int64_t timeout_ms, boato_group** group);
/* Like boato_publish_with. */
int boato_group_send(boato_group* group, const boato_message* message, boato_options options,
                     int64_t timeout_ms, boato_publication** publication);
/* Like boato_next. A change of the members is a status "member_joined" or "member_left". */
int boato_group_receive(boato_group* group, int64_t timeout_ms, boato_item** item);
void boato_group_free(boato_group* group);

/* Administration, topology, logs and metrics. The peer answers the requests of a node's control socket, which
 * the manual's page control.md lists. `request` is one JSON object without "id", such as {"do":"metrics"}.
 * `*answer` is a JSON array of the items. If the last item is an error, the call fails with it. After
 * BOATO_TIMEOUT the request may still take effect. */
int boato_call(boato_peer* peer, const char* request, int64_t timeout_ms, char** answer);
void boato_answer_free(char* answer);
/* Signs a ticket that admits the JavaScript peer with the id `holder`. It needs no peer. `issuer` is a file of
 * `boato access issuer`, or its line. Each list of patterns ends with NULL, or is NULL. The caller frees
 * `*ticket` with boato_answer_free. */
int boato_issue_ticket(const char* issuer, const char* holder, const char* const* publish,
                       const char* const* subscribe, int64_t lifetime_ms, char** ticket);
/* For event loops: a connected stream socket on which the peer speaks that protocol. The caller closes it. */
int boato_peer_connect(boato_peer* peer, int* socket);

/* Calls that do not wait. Each takes a port, and a tag other than 0. If it returns 0, exactly one outcome
 * with that tag arrives at the port. A pending call takes no thread. */
int boato_port_open(boato_port** port);
/* It is readable while the port has an outcome. */
int boato_port_fd(const boato_port* port);
/* Takes the oldest outcome, and returns the code of its call. `*tag` is 0 if there is none. `*number` is that
 * of a receipt. `*handle` is NULL, or the handle that the waiting form of the call makes; the caller frees
 * it. */
int boato_port_next(boato_port* port, uint64_t* tag, uint64_t* number, void** handle);
void boato_port_free(boato_port* port);

int boato_topic_open_async(boato_peer* peer, const char* name, boato_options options, int64_t timeout_ms,
                           boato_port* port, uint64_t tag);
int boato_topic_wait_subscribers_async(boato_topic* topic, size_t count, int64_t timeout_ms, boato_port* port,
                                       uint64_t tag);
int boato_publication_wait_async(boato_publication* publication, int64_t timeout_ms, boato_port* port,
                                 uint64_t tag);
/* The subscription's first item says whether it is ready. */
int boato_subscribe_async(boato_peer* peer, const char* pattern, boato_options options, boato_port* port,
                          uint64_t tag);
int boato_queue_open_async(boato_peer* peer, const char* name, boato_options options, int64_t timeout_ms,
                           boato_port* port, uint64_t tag);
int boato_queue_get_async(boato_queue* queue, int64_t timeout_ms, boato_port* port, uint64_t tag);
int boato_ack_async(boato_item* item, boato_port* port, uint64_t tag);
int boato_nack_async(boato_item* item, int64_t delay_ms, boato_port* port, uint64_t tag);
int boato_extend_async(boato_item* item, int64_t by_ms, boato_port* port, uint64_t tag);
int boato_request_async(boato_peer* peer, const char* name, const boato_message* message, int64_t timeout_ms,
                        boato_port* port, uint64_t tag);

#ifdef __cplusplus
}
#endif
/* NOLINTEND */

#endif
