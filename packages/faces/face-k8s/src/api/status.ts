import { FabricError, isFabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { causeReason, type FieldError } from "./field-error.ts";

/** A short body can have tens of thousands of errors. */
export const maxListed = 100;

/** A resource as messages name it: `deployments` of group `apps`. */
export interface ResourceName {
  readonly group: string;
  readonly resource: string;
}

export interface StatusCause {
  readonly reason?: string;
  readonly message?: string;
  readonly field?: string;
}

/** The machine-readable details of a Status. */
export interface StatusDetails {
  readonly name?: string;
  readonly group?: string;
  readonly kind?: string;
  readonly uid?: string;
  readonly causes?: readonly StatusCause[];
  readonly retryAfterSeconds?: number;
}

/** An error that is sent to the client as a `meta/v1.Status`. */
export class StatusError extends FabricError {
  readonly httpStatus: number;
  readonly reason: string;
  readonly details: StatusDetails | undefined;
  /** A token that continues an expired list inconsistently. */
  readonly continue: string | undefined;

  constructor(
    httpStatus: number,
    reason: string,
    message: string,
    details?: StatusDetails,
    options: { readonly cause?: unknown; readonly continue?: string } = {},
  ) {
    super("K8S_STATUS", message, options.cause === undefined ? {} : { cause: options.cause });
    this.httpStatus = httpStatus;
    this.reason = reason;
    this.details = details;
    this.continue = options.continue;
  }
}

/** The `Status` object of an error. */
export function statusBody(error: StatusError): Record<string, unknown> {
  return {
    kind: "Status",
    apiVersion: "v1",
    metadata: error.continue === undefined ? {} : { continue: error.continue },
    status: "Failure",
    message: error.message,
    ...(error.reason === "" ? {} : { reason: error.reason }),
    ...(error.details === undefined ? {} : { details: error.details }),
    code: error.httpStatus,
  };
}

function qualified({ group, resource }: ResourceName): string {
  return group === "" ? resource : `${resource}.${group}`;
}

function about({ group, resource }: ResourceName, name: string): StatusDetails {
  return {
    ...(name === "" ? {} : { name }),
    ...(group === "" ? {} : { group }),
    ...(resource === "" ? {} : { kind: resource }),
  };
}

export function notFound(resource: ResourceName, name: string): StatusError {
  return new StatusError(404, "NotFound", `${qualified(resource)} "${name}" not found`, about(resource, name));
}

export function alreadyExists(resource: ResourceName, name: string, prefix = ""): StatusError {
  const message = `${prefix}${qualified(resource)} "${name}" already exists`;
  return new StatusError(409, "AlreadyExists", message, about(resource, name));
}

/** The message for a stale resource version. */
const modifiedMessage = "the object has been modified; please apply your changes to the latest version and try again";

export function conflict(resource: ResourceName, name: string, why: string = modifiedMessage): StatusError {
  const message = `Operation cannot be fulfilled on ${qualified(resource)} "${name}": ${why}`;
  return new StatusError(409, "Conflict", message, about(resource, name));
}

/** A 403 from authorization or admission. `resource` is empty for non-resource paths. */
export function forbiddenStatus(
  resource: ResourceName,
  name: string,
  why: string,
  causes?: readonly StatusCause[],
): StatusError {
  const subject = `${qualified(resource)}${name === "" ? "" : ` "${name}"`}`;
  const details = { ...about(resource, name), ...(causes === undefined ? {} : { causes }) };
  return new StatusError(
    403,
    "Forbidden",
    resource.resource === "" ? `forbidden: ${why}` : `${subject} is forbidden: ${why}`,
    details,
  );
}

export function badRequest(message: string, cause?: unknown): StatusError {
  return new StatusError(400, "BadRequest", message, undefined, { cause });
}

/** A resource, a version or a subresource that is not served. */
export function noSuchResource(): StatusError {
  return new StatusError(404, "NotFound", "the server could not find the requested resource", {});
}

export function methodNotAllowed(): StatusError {
  return new StatusError(
    405,
    "MethodNotAllowed",
    "the server does not allow this method on the requested resource",
    {},
  );
}

/** A 415. Without `accepted`, it has the generic message that Kubernetes uses for patches. */
export function unsupportedMediaType(accepted?: readonly string[]): StatusError {
  if (accepted === undefined) return new StatusError(415, "UnsupportedMediaType", "415: Unsupported Media Type", {});
  const text = `the body of the request was in an unknown format - accepted media types include: ${accepted.join(", ")}`;
  return new StatusError(415, "UnsupportedMediaType", text);
}

export function tooManyRequests(message: string, retryAfterSeconds: number): StatusError {
  return new StatusError(429, "TooManyRequests", message, { retryAfterSeconds });
}

/** A 413. */
export function tooLarge(limitBytes: number): StatusError {
  return new StatusError(413, "RequestEntityTooLarge", `Request entity too large: limit is ${limitBytes}`);
}

export function unauthorized(): StatusError {
  return new StatusError(401, "Unauthorized", "Unauthorized");
}

export function internalError(message: string, cause?: unknown): StatusError {
  return new StatusError(
    500,
    "InternalError",
    `Internal error occurred: ${message}`,
    { causes: [{ message }] },
    { cause },
  );
}

/** The error for a resource version from the future. */
export function tooLargeVersion(wanted: string, current: number): StatusError {
  return new StatusError(504, "Timeout", `Timeout: Too large resource version: ${wanted}, current: ${current}`, {
    causes: [{ reason: "ResourceVersionTooLarge", message: "Too large resource version" }],
    retryAfterSeconds: 1,
  });
}

/** A 422 with field errors. It names the kind, not the resource. */
export function invalidObject(group: string, kind: string, name: string, all: readonly FieldError[]): StatusError {
  const errors = all.slice(0, maxListed);
  const texts = [...new Set(errors.map((error) => `${error.path}: ${error.text}`))];
  if (all.length > maxListed) texts.push(`and ${all.length - maxListed} more`);
  const what = texts.length === 1 ? texts[0] : `[${texts.join(", ")}]`;
  const causes = errors.map((error) => ({
    reason: causeReason[error.fault],
    message: error.text,
    field: error.path,
  }));
  return new StatusError(422, "Invalid", `${group === "" ? kind : `${kind}.${group}`} "${name}" is invalid: ${what}`, {
    ...about({ group, resource: kind }, name),
    causes,
  });
}

/** The Status for any error, including those of the catalog and of agents. */
export function statusOf(error: unknown): StatusError {
  if (error instanceof StatusError) return error;
  const message = messageOf(error);
  if (!isFabricError(error)) return internalError(message, error);
  if (error.code === "CATALOG_TOO_LARGE" || error.code === "FORMAT_BUDGET_EXCEEDED")
    return new StatusError(413, "RequestEntityTooLarge", `Request entity too large: ${message}`);
  if (error.code === "FABRIC_INVALID_VALUE") return badRequest(message, error);
  if (error.code === "CATALOG_NO_SPACE" || error.code === "CONTENT_NO_SPACE")
    return new StatusError(507, "InsufficientStorage", message);
  // Without Retry-After, on which client-go would repeat a write that may have been committed.
  if (error.code.endsWith("_OUTCOME_UNKNOWN")) return new StatusError(504, "Timeout", `Timeout: ${message}`, {});
  if (error.retryable)
    return new StatusError(503, "ServiceUnavailable", message, { retryAfterSeconds: 1 }, { cause: error });
  return internalError(message, error);
}

/** True if the request certainly wrote nothing. After a server error a write may have taken effect, so it must not be repeated. */
export function isRefusal(error: unknown): boolean {
  const { httpStatus } = statusOf(error);
  return httpStatus < 500 || httpStatus === 507;
}
