/** Why network input was refused. Labels of `revoada_membership_refused_total`. */
export type RefusalReason =
  | "malformed"
  | "oversize"
  | "version"
  | "cluster"
  | "signature"
  | "unknown-node"
  | "expired"
  | "far-future"
  | "grave"
  | "capacity"
  | "resurrection"
  | "foreign-beat"
  | "equivocation";

/** Thrown by decoders; callers count it. */
export class Refusal extends Error {
  readonly reason: RefusalReason;

  constructor(reason: RefusalReason, message: string) {
    super(message);
    this.name = "Refusal";
    this.reason = reason;
  }
}
