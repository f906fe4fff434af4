import type { Control, MethodAudit } from "@revoada/fabric";
import { mapAsync, toPlain } from "@revoada/utils";
import { admit, auditOf, type Command, type StreamCommand } from "./command.ts";

/** Registers the commands of the node itself, which belong to no service and last as long as the socket. */
export class CommandRegistry {
  readonly #control: Control;
  readonly #refuseIfLimited: (action: string) => void;
  readonly #audits = new Map<string, MethodAudit>();

  /** `refuseIfLimited` throws if this node is limited. It is called for the commands with `restricted: "refuse"`. */
  constructor(control: Control, refuseIfLimited: (action: string) => void) {
    this.#control = control;
    this.#refuseIfLimited = refuseIfLimited;
  }

  answer<Input, Result, Parsed>(
    { definition }: Command<Input, Result, Parsed>,
    handler: (input: Parsed, signal: AbortSignal) => NoInfer<Result> | Promise<NoInfer<Result>>,
  ): void {
    this.#control.register(definition.name, async (parameters, { signal }) =>
      toPlain((await handler(await admit(definition, parameters, this.#refuseIfLimited), signal)) ?? null),
    );
    this.#audits.set(definition.name, auditOf(definition));
  }

  stream<Input, Item, Parsed>(
    { definition }: StreamCommand<Input, Item, Parsed>,
    handler: (input: Parsed, signal: AbortSignal) => AsyncIterable<NoInfer<Item>>,
  ): void {
    const refuseIfLimited = this.#refuseIfLimited;
    this.#control.register(definition.name, async function* (parameters, { signal }) {
      const input = await admit(definition, parameters, refuseIfLimited);
      yield* mapAsync(handler(input, signal), (item) => toPlain(item ?? null));
    });
    this.#audits.set(definition.name, auditOf(definition));
  }

  auditOf(method: string): MethodAudit | undefined {
    return this.#audits.get(method);
  }
}
