/** Typed methods of the control socket. */
import {
  FabricError,
  type MethodAudit,
  type PlainValue,
  type ServiceCall,
  type ServiceHost,
  type ServiceMethod,
  type WaitOptions,
} from "@revoada/fabric";
import { auditFields, toPlain } from "@revoada/utils";
import { checkOptions, requireFirst, type Rules } from "./options.ts";
import { refuseLimited, type Rights } from "./roles.ts";
import { type Schema, validate } from "./schema.ts";

/** Options of {@link defineCommand} and {@link defineStreamCommand}. */
export interface CommandDefinition<Input, Parsed = Input> extends Rights {
  /** 1 to 63 letters, digits, dots and dashes, such as `door.set`. */
  readonly name: string;
  /** One line for users. `revoada call` offers the commands that have one. */
  readonly summary?: string;
  /** Checks the parameters; none count as `{}`. Without it, the handler gets undefined, and a command with a `summary` refuses any. */
  readonly input?: Schema<Input, Parsed> | Schema<unknown, Parsed>;
  /** What errors of validation call the parameters. Default: the name. */
  readonly inputName?: string;
  /** If true, errors of validation quote no value. */
  readonly hidesValues?: boolean;
  /** The fields of the input that the audit log records beside the name and the outcome, or a rule. */
  readonly audit?: readonly string[] | MethodAudit;
}

/** What a command needs of a connection to a node's control socket. */
export interface CommandClient {
  call(method: string, parameters?: PlainValue, options?: WaitOptions): Promise<PlainValue>;
  stream(
    method: string,
    parameters?: PlainValue,
    options?: { readonly signal?: AbortSignal },
  ): AsyncIterable<PlainValue>;
}

/** A command with one answer, which is plain data. */
export interface Command<Input, Result, Parsed = Input> {
  readonly definition: CommandDefinition<Input, Parsed>;
  /** Makes an entry for a service's `methods`. */
  handle<Host extends Pick<ServiceHost, "node" | "nodes"> = ServiceHost>(
    handler: (input: Parsed, call: ServiceCall<Host>) => Result | Promise<Result>,
  ): ServiceMethod<Host>;
  call(client: CommandClient, input: Input, options?: WaitOptions): Promise<Result>;
}

/** A command with a stream of answers. */
export interface StreamCommand<Input, Item, Parsed = Input> {
  readonly definition: CommandDefinition<Input, Parsed>;
  /** Makes an entry for a service's `methods`. */
  handle<Host extends Pick<ServiceHost, "node" | "nodes"> = ServiceHost>(
    handler: (input: Parsed, call: ServiceCall<Host>) => AsyncIterable<Item>,
  ): ServiceMethod<Host>;
  stream(client: CommandClient, input: Input, options?: { readonly signal?: AbortSignal }): AsyncIterable<Item>;
}

const definitionRules: Rules<CommandDefinition<unknown>> = {
  name: "string",
  summary: "string",
  input: "function",
  inputName: "string",
  hidesValues: "boolean",
  audit: "object",
  restricted: ["allow", "refuse"],
  action: "string",
};

export function auditOf({ audit = {} }: CommandDefinition<unknown, unknown>): MethodAudit {
  return Array.isArray(audit) ? { input: auditFields(...(audit as readonly string[])) } : (audit as MethodAudit);
}

/** Checks the node's rights, and then the parameters. */
export async function admit<Parsed>(
  definition: CommandDefinition<unknown, Parsed>,
  parameters: PlainValue,
  refuseIfLimited: (action: string) => void,
): Promise<Parsed> {
  const { name, summary, input, inputName = name, hidesValues, restricted, action = `run ${name}` } = definition;
  if (restricted === "refuse") refuseIfLimited(action);
  if (input !== undefined) return validate(input, parameters ?? {}, inputName, { hidesValues });
  // People type only commands with a summary. Others, such as `ui.link`, get parameters that only the audit log reads.
  if (summary !== undefined && Object.keys(parameters ?? {}).length > 0)
    throw new FabricError("FABRIC_INVALID_VALUE", `${name} takes no parameters`);
  return undefined as Parsed;
}

function admitOn<Parsed>(
  host: Pick<ServiceHost, "node" | "nodes">,
  definition: CommandDefinition<unknown, Parsed>,
  parameters: PlainValue,
): Promise<Parsed> {
  return admit(definition, parameters, (action) => refuseLimited(host, host.node.id, action));
}

function describe(definition: CommandDefinition<unknown, unknown>): Pick<ServiceMethod, "name" | "summary" | "audit"> {
  const { name, summary } = definition;
  return { name, audit: auditOf(definition), ...(summary === undefined ? {} : { summary }) };
}

/** Defines a method of the control socket, for both the caller and the handler. */
export function defineCommand<Input = void, Result = unknown, Parsed = Input>(
  definition: CommandDefinition<Input, Parsed>,
): Command<Input, Result, Parsed> {
  checkOptions("defineCommand", definition, definitionRules, ["name"]);
  return {
    definition,
    handle: (handler) => ({
      ...describe(definition),
      answer: async (parameters, call) => handler(await admitOn(call.host, definition, parameters), call),
    }),
    async call(client, input, options) {
      requireFirst(`${definition.name}.call`, "client", client, "call");
      return client.call(definition.name, toPlain(input ?? {}), options) as Promise<Result>;
    },
  };
}

/** Like {@link defineCommand}, for a stream of answers. */
export function defineStreamCommand<Input = void, Item = unknown, Parsed = Input>(
  definition: CommandDefinition<Input, Parsed>,
): StreamCommand<Input, Item, Parsed> {
  checkOptions("defineStreamCommand", definition, definitionRules, ["name"]);
  return {
    definition,
    handle: (handler) => ({
      ...describe(definition),
      async *stream(parameters, call) {
        yield* handler(await admitOn(call.host, definition, parameters), call);
      },
    }),
    stream(client, input, options) {
      requireFirst(`${definition.name}.stream`, "client", client, "stream");
      return client.stream(definition.name, toPlain(input ?? {}), options) as AsyncIterable<Item>;
    },
  };
}
