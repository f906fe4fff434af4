import { type Clock, isFabricError } from "@revoada/fabric";
import { fieldOf, messageOf } from "@revoada/utils";
import { ThreadFailedError } from "../thread/thread.ts";

/** How long a face must serve after a crash to count as healthy. */
const minProbationMs = 30_000;
/** A crash after a longer run than this is not taken for a repetition. */
const maxRepetitionMs = 600_000;
/** Causes can form a cycle. */
const maxCauses = 4;

/** Tells whether an error or one of its causes has a code. A face may wrap the error of its server, and so does the crash of its thread. */
export function isCausedBy(error: unknown, code: string): boolean {
  let cause = error;
  for (let depth = 0; depth < maxCauses && fieldOf(cause, "code") !== code; depth += 1) cause = fieldOf(cause, "cause");
  return fieldOf(cause, "code") === code;
}

function remedyOf(error: unknown): string {
  if (isCausedBy(error, "EADDRINUSE")) return "Stop the program that listens there, or change the face's `listen`";
  if (isFabricError(error, "FABRIC_INVALID_VALUE") || isCausedBy(error, "EADDRNOTAVAIL"))
    return "Correct the face's settings, then restart the node";
  if (isFabricError(error, "FACE_PACKAGE_INVALID")) return "Install or repair the package, then restart the node";
  if (isFabricError(error, "CLUSTER_NODE_RESTRICTED")) return "Give the face `serve: false` on this node";
  if (error instanceof ThreadFailedError && error.reason === "memory") return "Raise --face-memory";
  return "The node tries again. For details, read its log: journalctl -u revoada";
}

/** The failures of one face. One that keeps crashing is served most of the time, so its present state does not tell. */
export class FaceFailures {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** The first and the latest error since the face was last served. */
  #errors: { readonly first: unknown; readonly latest: unknown } | undefined;
  #servedSinceMs: number | undefined;
  #crash: { readonly error: unknown; readonly count: number; readonly probationMs: number } | undefined;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Why the face is not served. It begins with the first error, which may have caused the later ones. */
  get cause(): string | undefined {
    if (this.#errors === undefined) return undefined;
    const first = messageOf(this.#errors.first);
    const latest = messageOf(this.#errors.latest);
    return first === latest ? first : `${first}; since then: ${latest}`;
  }

  onServed(): void {
    this.#errors = undefined;
    this.#servedSinceMs = this.#clock.monotonicMs();
  }

  onFailure(error: unknown): void {
    this.#errors = { first: this.#errors === undefined ? error : this.#errors.first, latest: error };
    if (this.#servedSinceMs === undefined) return;
    const ranMs = this.#clock.monotonicMs() - this.#servedSinceMs;
    this.#servedSinceMs = undefined;
    const count = ranMs > maxRepetitionMs ? 1 : (this.#crash?.count ?? 0) + 1;
    // Longer than its last run, so that health does not pass between two crashes.
    this.#crash = { error, count, probationMs: Math.max(minProbationMs, count === 1 ? 0 : 2 * ranMs) };
  }

  /** What `health` says of the face, with the cause and the remedy. */
  problem(name: string): string | undefined {
    if (this.#errors !== undefined)
      return `the face ${name} is not served: ${this.cause}. ${remedyOf(this.#errors.latest)}`;
    if (this.#crash === undefined || this.#servedSinceMs === undefined) return undefined;
    const { error, count, probationMs } = this.#crash;
    if (this.#clock.monotonicMs() - this.#servedSinceMs >= probationMs) return undefined;
    return `the face ${name} ${count === 1 ? "was restarted" : "keeps failing"}: ${messageOf(error)}. ${remedyOf(error)}`;
  }
}
