/** What can go wrong, as errors with the node's reason. */

import { fromBinary } from '@bufbuild/protobuf';
import { durationMs } from '@bufbuild/protobuf/wkt';
import { type ServiceError, status } from '@grpc/grpc-js';

import type { Event } from './event.js';
import { BadRequestSchema, ErrorInfoSchema, RetryInfoSchema, StatusSchema } from './generated/clients/refusal_pb.js';

/** A field that does not fit, and why. */
export interface FieldViolation {
  field: string;
  description: string;
}

/** Whatever this library throws of a call, an event or a webhook. */
export class JourneydError extends Error {
  override readonly name = this.constructor.name;
  /** Whether the same may succeed later. The library has tried for `retryForMs` where that is safe. */
  readonly retry: boolean = false;
  /** Of `track` and `ingest`: the events with their ids, as they can be sent again. */
  declare events: readonly Event[];

  constructor(
    message: string,
    /** What programs tell refusals apart by, such as `WORKSPACE_RATE` or `occurred_in_future`. */
    readonly reason: string,
    readonly fields: readonly FieldViolation[] = [],
    /** How long the node asks to wait. */
    readonly retryAfterMs = 0,
  ) {
    super(message);
    // Not enumerable: whoever logs an error does not log what customers did.
    Object.defineProperty(this, 'events', { value: [], writable: true });
  }
}

/** The request does not fit; `fields` names what. */
export class InvalidArgumentError extends JourneydError {}
/** An event or an enrollment is not taken, and would not be if it came again. */
export class RejectedError extends JourneydError {}
/** There is no such thing. */
export class NotFoundError extends JourneydError {}
/** The node does not know who calls, or its certificate is not trusted here. */
export class UnauthenticatedError extends JourneydError {}
/** The token is for other calls or workspaces. */
export class PermissionDeniedError extends JourneydError {}
/** A webhook's request is not the node's, or not of now. */
export class SignatureError extends JourneydError {}
/** Too much at once; nothing took effect. */
export class OverloadedError extends JourneydError {
  override readonly retry = true;
}
/** Not at the moment. With the reason `OUTCOME_UNKNOWN` it may have taken effect. */
export class UnavailableError extends JourneydError {
  override readonly retry = true;
}

const BY_CODE: Partial<Record<status, typeof JourneydError>> = {
  [status.INVALID_ARGUMENT]: InvalidArgumentError,
  [status.NOT_FOUND]: NotFoundError,
  [status.UNAUTHENTICATED]: UnauthenticatedError,
  [status.PERMISSION_DENIED]: PermissionDeniedError,
  [status.RESOURCE_EXHAUSTED]: OverloadedError,
  [status.UNAVAILABLE]: UnavailableError,
};
const OVERLOADS = ['NODE_BUSY', 'PARTITION_BUSY', 'WORKSPACE_BUSY', 'WORKSPACE_RATE', 'HOT_CUSTOMER', 'DISK_LOW'];
/** Without a reason of the node's these mean that the connection broke, or that time was up. */
const BROKEN = [status.UNAVAILABLE, status.UNKNOWN, status.CANCELLED, status.DEADLINE_EXCEEDED, status.INTERNAL];
/** gRPC tells only in words that nothing was sent. Words that are not known here count as an unknown outcome. */
const NOT_SENT = /No connection established|Name resolution failed/;
const NOT_TRUSTED = /certificate/;

export function invalid(field: string, description: string): InvalidArgumentError {
  return new InvalidArgumentError(`${field}: ${description}`, 'INVALID_ARGUMENT', [{ field, description }]);
}

/** The error of something that is answered one by one. */
export function ofResult(
  result: { message: string; reason: string; retryAfterMs: number },
  retry: boolean,
): JourneydError {
  const Kind = !retry ? RejectedError : OVERLOADS.includes(result.reason) ? OverloadedError : UnavailableError;
  return new Kind(result.message, result.reason, [], result.retryAfterMs);
}

/** The error of a call. A certificate is a fault of the set-up until some node has been trusted. */
export function ofCall(
  { code, details: message, metadata }: ServiceError,
  address: string,
  wasAnswered: boolean,
): JourneydError {
  const Kind = BY_CODE[code] ?? JourneydError;
  const [trailer] = metadata.get('grpc-status-details-bin');
  const details = trailer instanceof Uint8Array ? fromBinary(StatusSchema, trailer).details : [];
  const detail = (name: string) =>
    details.find(({ typeUrl }) => typeUrl.endsWith(`.${name}`))?.value ?? new Uint8Array();
  const { reason } = fromBinary(ErrorInfoSchema, detail('ErrorInfo'));
  if (reason) {
    const { fieldViolations } = fromBinary(BadRequestSchema, detail('BadRequest'));
    const { retryDelay } = fromBinary(RetryInfoSchema, detail('RetryInfo'));
    const fields = fieldViolations.map(({ field, description }) => ({ field, description }));
    return new Kind(message, reason, fields, retryDelay && durationMs(retryDelay));
  }
  if (code === status.UNIMPLEMENTED)
    return new Kind(`${address} does not support this call: it runs a different release`, status[code]);
  if (message.includes('not secure enough')) {
    return new UnauthenticatedError(`${address} uses TLS: begin the address with https://`, 'TLS_REQUIRED');
  }
  if (!BROKEN.includes(code)) return new Kind(`${message}; is ${address} the API of a node?`, status[code]);
  if (!wasAnswered && NOT_TRUSTED.test(message)) {
    const advice = 'set `caFile` to its CA, and use a host name from the certificate';
    return new UnauthenticatedError(
      `the certificate of ${address} is not trusted; ${advice}: ${message}`,
      'CERTIFICATE',
    );
  }
  if (NOT_SENT.test(message)) {
    const advice = 'is it running, and with TLS if the address requires it?';
    return new UnavailableError(`no journeyd answers at ${address}; ${advice} ${message}`, 'UNREACHABLE');
  }
  return new UnavailableError(
    `no answer from ${address}, so it may or may not have taken effect: ${message}`,
    'OUTCOME_UNKNOWN',
  );
}

export function mayPass(error: unknown): error is JourneydError & { retry: true } {
  return error instanceof JourneydError && error.retry;
}
