// SPDX-License-Identifier: Apache-2.0
// boato for browsers and Node.js. All times are in seconds.
export { BoatoError, MissedEvents, Timeout } from "./errors.js";
export { Group } from "./group.js";
export { KeyValue } from "./key_value.js";
export { Event, Gap, Message, Status } from "./messages.js";
export { Peer } from "./peer.js";
export { Lease, Queue } from "./queue.js";
export { Request, Responder } from "./responder.js";
export { Publication } from "./sender.js";
export { Subscription } from "./subscription.js";
export { issueTicket } from "./tickets.js";
export { Topic } from "./topic.js";

/** @typedef {import("./messages.js").Attributes} Attributes */
/** @typedef {import("./messages.js").Payload} Payload */
/** @typedef {import("./options.js").Contract} Contract */
/** @typedef {import("./options.js").Position} Position */
/** @typedef {import("./options.js").QueueOptions} QueueOptions */
/** @typedef {import("./options.js").SendOptions} SendOptions */
/** @typedef {import("./options.js").StartOptions} StartOptions */
/** @typedef {import("./options.js").SubscribeOptions} SubscribeOptions */
