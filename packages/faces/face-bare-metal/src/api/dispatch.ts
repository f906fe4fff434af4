import type { AuditEvent } from "@revoada/fabric";
import { Fault, faultOf } from "./fault.ts";
import type { MethodCall } from "./xml-rpc.ts";

interface ParameterTypes {
  readonly string: string;
  readonly int: number;
  /** The only boolean parameter is `wait`, which defaults to true. */
  readonly boolean: boolean;
  readonly array: readonly unknown[];
}

type ParameterType = keyof ParameterTypes;

export interface Method {
  readonly result: ParameterType | "struct";
  readonly parameters: Readonly<Record<string, ParameterType>>;
  readonly call: (params: readonly unknown[], report: Report) => Promise<unknown>;
}

export type Methods = Readonly<Record<string, Method>>;

/** Gets the outcome of a call, or of each part of a multicall. */
export type Report = (event: AuditEvent) => void;

const maxMulticalls = 1000;

/** Defines a method that checks its parameters and receives them by name. Without a result, it answers true. */
export function method<const Named extends Method["parameters"]>(
  result: Method["result"],
  parameters: Named,
  run: (args: { readonly [Name in keyof Named]: ParameterTypes[Named[Name]] }, report: Report) => unknown,
): Method {
  const call = async (params: readonly unknown[], report: Report): Promise<unknown> => {
    const args = Object.entries(parameters).map(([name, type], index) => [name, convert(type, params[index])]);
    if (params.length > args.length) throw new Fault("INCORRECT_PARAMETERS");
    return (await run(Object.fromEntries(args), report)) ?? true;
  };
  return { result, parameters, call };
}

function convert(type: ParameterType, value: unknown): unknown {
  if (type === "boolean") return Boolean(value ?? true);
  if (type === "array" && Array.isArray(value)) return value;
  if (typeof value === "string" || typeof value === "number") {
    if (type === "string") return String(value);
    if (type === "int" && Number.isSafeInteger(Number(value))) return Number(value);
  }
  throw new Fault("INCORRECT_PARAMETERS");
}

/** Serves the given methods under `supervisor.`, and introspection and multicall under `system.`. */
export function dispatcher(supervisor: Methods): (call: MethodCall, report: Report) => Promise<unknown> {
  const methods = new Map(Object.entries(supervisor).map(([name, found]) => [`supervisor.${name}`, found]));
  const find = (name: string, fault: "UNKNOWN_METHOD" | "SIGNATURE_UNSUPPORTED" = "SIGNATURE_UNSUPPORTED"): Method => {
    const found = methods.get(name);
    if (found === undefined) throw new Fault(fault);
    return found;
  };
  const dispatch = async ({ methodName, params }: MethodCall, report: Report): Promise<unknown> => {
    // Other parameters, such as the input of a process, are not recorded.
    const name: unknown = methods.get(methodName)?.parameters["name"] && params?.[0];
    const event = {
      verb: methodName,
      resource: typeof name === "string" || typeof name === "number" ? String(name) : undefined,
    };
    try {
      const result = await find(methodName, "UNKNOWN_METHOD").call(params, report);
      if (methodName !== "system.multicall") report({ ...event, outcome: "ok" });
      return result;
    } catch (error) {
      report({ ...event, outcome: "failed", code: error instanceof Fault ? error.code : "FAILED" });
      throw error;
    }
  };
  const nested = async ({ methodName, params = [] }: Partial<MethodCall>, report: Report): Promise<unknown> => {
    if (methodName === undefined) throw new Fault("INCORRECT_PARAMETERS", "No methodName");
    if (methodName === "system.multicall")
      throw new Fault("INCORRECT_PARAMETERS", "Recursive system.multicall forbidden");
    return dispatch({ methodName, params }, report);
  };
  const system: Methods = {
    listMethods: method("array", {}, () => [...methods.keys()].sort()),
    methodSignature: method("array", { name: "string" }, ({ name }) => [
      find(name).result,
      ...Object.values(find(name).parameters),
    ]),
    methodHelp: method(
      "string",
      { name: "string" },
      ({ name }) => `${find(name).result} ${name}(${Object.keys(find(name).parameters).join(", ")})`,
    ),
    // Unlike other servers, supervisord does not wrap each result in an array.
    multicall: method("array", { calls: "array" }, async ({ calls }, report) => {
      if (calls.length > maxMulticalls) throw new Fault("INCORRECT_PARAMETERS", `more than ${maxMulticalls} calls`);
      const results: unknown[] = [];
      for (const call of calls) results.push(await nested(call ?? {}, report).catch(faultOf));
      return results;
    }),
  };
  for (const [name, found] of Object.entries(system)) methods.set(`system.${name}`, found);
  return dispatch;
}
