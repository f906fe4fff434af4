import { busError } from "../core/errors.ts";
import { type Message, splitSignature, type Variant } from "./wire.ts";

/** The signatures of the arguments and of the results, and a function that returns the results. */
export type Method = readonly [input: string, output: string, call: (...args: never[]) => Results | Promise<Results>];
type Results = readonly unknown[] | void;
export type Methods = Readonly<Record<string, Method>>;
export type Properties = Readonly<Record<string, Variant>>;

export interface BusInterface {
  readonly name: string;
  readonly methods?: Methods;
  readonly properties?: () => Properties;
  /** The signature of each signal. */
  readonly signals?: Readonly<Record<string, string>>;
}

export interface BusObject {
  readonly interfaces: readonly BusInterface[];
  readonly children?: readonly string[];
}

export const propertiesInterface = "org.freedesktop.DBus.Properties";

function introspect(interfaces: readonly BusInterface[], children: readonly string[]): string {
  const args = (signature: string, direction = ""): string =>
    splitSignature(signature)
      .map((type) => `<arg type="${type}"${direction && ` direction="${direction}"`}/>`)
      .join("");
  const lines = interfaces.flatMap(({ name, methods = {}, properties, signals = {} }) => [
    ` <interface name="${name}">`,
    ...Object.entries(methods).map(
      ([member, [input, output]]) => `  <method name="${member}">${args(input, "in")}${args(output, "out")}</method>`,
    ),
    ...Object.entries(signals).map(([member, signature]) => `  <signal name="${member}">${args(signature)}</signal>`),
    ...Object.entries(properties?.() ?? {}).map(
      ([member, [type]]) => `  <property name="${member}" type="${type}" access="read"/>`,
    ),
    " </interface>",
  ]);
  return ["<node>", ...lines, ...children.map((name) => ` <node name="${name}"/>`), "</node>\n"].join("\n");
}

function withStandardInterfaces({ interfaces, children = [] }: BusObject, machineId: string): BusInterface[] {
  const named = (name: string): BusInterface[] => all.filter((one) => name === "" || one.name === name);
  const entries = (name: string): [string, Variant][] =>
    named(name).flatMap((one) => Object.entries(one.properties?.() ?? {}));
  const get = (name: string, property: string): [Variant] => {
    const found = entries(name).find(([key]) => key === property);
    if (found === undefined) throw busError("UnknownProperty", `Unknown interface ${name} or property ${property}.`);
    return [found[1]];
  };
  const getAll = (name: string): Results => {
    if (named(name).length === 0) throw busError("UnknownInterface", `Unknown interface '${name}'.`);
    return [entries(name)];
  };
  const set = (name: string, property: string): never => {
    get(name, property);
    throw busError("PropertyReadOnly", `Property '${property}' is not writable.`);
  };
  const all: BusInterface[] = [
    {
      name: "org.freedesktop.DBus.Peer",
      methods: { Ping: ["", "", () => []], GetMachineId: ["", "s", () => [machineId]] },
    },
    {
      name: "org.freedesktop.DBus.Introspectable",
      methods: { Introspect: ["", "s", () => [introspect(all, children)]] },
    },
    {
      name: propertiesInterface,
      methods: { Get: ["ss", "v", get], GetAll: ["s", "a{sv}", getAll], Set: ["ssv", "", set] },
      signals: { PropertiesChanged: "sa{sv}as" },
    },
    ...interfaces,
  ];
  return all;
}

/** Calls a method of an object, after checking the types of its arguments. Throws `CallError`. */
export async function callMethod(
  object: BusObject,
  call: Message,
  machineId: string,
): Promise<Pick<Message, "signature" | "body">> {
  const { member = "", signature = "", body = [] } = call;
  const owner = withStandardInterfaces(object, machineId).find(
    ({ name, methods = {} }) => name === (call.interface ?? name) && Object.hasOwn(methods, member),
  );
  const method = owner?.methods?.[member];
  if (method === undefined) throw busError("UnknownMethod", `Unknown method ${member} or interface ${call.interface}.`);
  const [input, output, run] = method;
  if (signature !== input)
    throw busError(
      "InvalidArgs",
      `Invalid arguments '${signature}' to call ${owner?.name}.${member}(), expecting '${input}'.`,
    );
  return { signature: output, body: (await run(...(body as never[]))) ?? [] };
}
