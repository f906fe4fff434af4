/** `denied`: the caller lacks the right. `unauthenticated`: it gave no valid credential. `failed`: any other error. */
export type AuditOutcome = "ok" | "failed" | "denied" | "unauthenticated";

/** One call of an API. No field may hold a body, a credential, a query string, the arguments of a command or the text of an error. */
export interface AuditEvent {
  /** The name of the authenticated user. */
  readonly caller?: string | undefined;
  /** The user that the caller impersonated. */
  readonly as?: string | undefined;
  /** The client's network address. */
  readonly from?: string | undefined;
  /** In the API's own words, such as `get` or `Txn`. */
  readonly verb: string;
  /** The name of what the call is about, such as a path or a key. */
  readonly resource?: string | undefined;
  readonly outcome: AuditOutcome;
  /** The API's status or error code, such as `404` or `CATALOG_CONFLICT`. */
  readonly code?: string | undefined;
  /** The revision that the call wrote or read. */
  readonly revision?: number | undefined;
  /** The size of the request's body, or without one, of the response's. */
  readonly bytes?: number | undefined;
}

/** Takes the calls of one face for the node's audit log, which adds the time and the name of the face, and shortens long texts. */
export interface Auditor {
  /** Call it once for each request, when its outcome is known; for a stream, when it opens. Never throws and never waits. */
  record(event: AuditEvent): void;
}
