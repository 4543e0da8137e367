/**
 * Client library for journeyd: event ingestion, workers, webhooks, and the full API in `journeyd/api`. Start with
 * `Client`.
 */

export { Client, type ClientOptions, type SendOptions } from './client.js';
export { signCustomerToken } from './customer-token.js';
export { DELIVERED, Effect, FailForGood, FailForNow, GiveBack } from './effect.js';
export {
  type FieldViolation,
  InvalidArgumentError,
  JourneydError,
  NotFoundError,
  OverloadedError,
  PermissionDeniedError,
  RejectedError,
  SignatureError,
  UnauthenticatedError,
  UnavailableError,
} from './errors.js';
export type { Event, EventResult, Id } from './event.js';
export { fromJson, toJson, type Value, type Values } from './values.js';
export { type Delivery, verifyWebhook } from './webhook.js';
export type { Handler } from './work.js';
export { Worker, type WorkerOptions } from './worker.js';
