import { type AuditEvent, type Auditor, type AuditOutcome, type Clock, isFabricError } from "@revoada/fabric";

export type Facts = Partial<Pick<AuditEvent, "verb" | "resource" | "revision" | "bytes" | "outcome" | "code">>;

/** What the record of a method holds. Nothing of the input and the result is recorded unless a rule picks it. */
export interface Rule {
  readonly verb?: string;
  readonly input?: (...input: unknown[]) => Facts;
  readonly result?: (result: unknown) => Facts;
  /** Gets the first argument of a call that failed, for what only the result would have told. */
  readonly failure?: (input: unknown) => Facts;
  /** For a stream that may never end. `item`: recorded at its first item. `soon`: also without one, unless it is refused at once. */
  readonly opens?: "item" | "soon";
}

export interface Recorder {
  readonly auditor: Auditor;
  readonly clock: Clock;
  readonly caller?: string | undefined;
  readonly from?: string | undefined;
}

const soonMs = 1000;
const denials = new Set(["CLUSTER_NODE_RESTRICTED", "AGENT_FORBIDDEN", "TOPOLOGY_NOT_AN_OPERATOR"]);

/** A call under way. It leaves exactly one record. */
export class AuditedCall {
  readonly #recorder: Recorder;
  readonly #rule: Rule;
  readonly #verb: string;
  readonly #facts: Facts | undefined;
  readonly #input: unknown;
  readonly #cancel: (() => void) | undefined;
  #bytes: number | undefined;
  #lastItem: unknown;
  isRecorded = false;

  constructor(recorder: Recorder, method: string, rule: Rule, input: readonly unknown[]) {
    this.#recorder = recorder;
    this.#rule = rule;
    this.#facts = rule.input?.(...input);
    this.#input = rule.failure && input[0];
    this.#verb = this.#facts?.verb ?? rule.verb ?? method;
    this.#bytes = this.#facts?.bytes;
    this.#cancel = rule.opens === "soon" ? recorder.clock.schedule(soonMs, () => this.succeed()) : undefined;
  }

  /** An item of the answer, or a chunk of an upload. */
  item(value: unknown): void {
    if (this.#rule.opens !== undefined) this.succeed();
    else if (value instanceof Uint8Array) this.#bytes = (this.#bytes ?? 0) + value.length;
    else this.#lastItem = value;
  }

  succeed(result: unknown = this.#lastItem): void {
    if (!this.isRecorded) this.#record("ok", this.#rule.result?.(result));
  }

  fail(error: unknown): void {
    const code = isFabricError(error) ? error.code : undefined;
    if (this.isRecorded) return;
    // Shedding load must stay cheap.
    const facts = code === "CONTROL_BUSY" ? undefined : this.#rule.failure?.(this.#input);
    this.#record(denials.has(code ?? "") ? "denied" : "failed", { ...facts, code });
  }

  #record(outcome: AuditOutcome, facts: Facts | undefined): void {
    const { auditor, caller, from } = this.#recorder;
    this.isRecorded = true;
    this.#cancel?.();
    auditor.record({
      caller,
      from,
      verb: this.#verb,
      resource: facts?.resource ?? this.#facts?.resource,
      outcome: facts?.outcome ?? outcome,
      code: facts?.code,
      revision: facts?.revision,
      bytes: this.#bytes ?? facts?.bytes,
    });
  }
}
