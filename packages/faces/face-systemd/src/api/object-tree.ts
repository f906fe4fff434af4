import type { BusObject, Method, Methods } from "../bus/objects.ts";
import type { Message } from "../bus/wire.ts";
import { busError } from "../core/errors.ts";
import type { Unit } from "../core/unit.ts";
import { isTemplate, isUnitName, sectionOf } from "../unit-file/unit-name.ts";
import type { Client } from "./cluster-view.ts";
import { jobMethods, jobRow, managerInterface, unitsWithJobs } from "./manager-interface.ts";
import { escapeLabel, jobPath, managerPath, serviceName, unescapeLabel } from "./paths.ts";
import { unitMethods } from "./unit-methods.ts";
import { typeProperties, unitProperties } from "./unit-properties.ts";

/** Turns methods of the manager into those of one unit or job, by binding their first argument. */
function bind(methods: Methods, noun: string, first: unknown): Methods {
  const bound = ([input, output, call]: Method): Method => [
    input.slice(1),
    output,
    (...rest) => call(first as never, ...rest),
  ];
  return Object.fromEntries(Object.entries(methods).map(([name, method]) => [name.replace(noun, ""), bound(method)]));
}

const withoutEffect: Methods = {
  ResetFailed: ["", "", () => []],
  Kill: ["si", "", () => []],
  GetProcesses: ["", "a(sus)", () => [[]]],
};

/** Every valid unit name has an object, whether or not the unit is loaded or has a file. */
async function unitObject(client: Client, label: string, { member, body }: Message): Promise<BusObject> {
  const { view } = client;
  const name = view.table.all().find(({ state }) => state.invocationId === label)?.name ?? label;
  if (!isUnitName(name) || isTemplate(name))
    throw busError("InvalidArgs", `Unit name ${name} is neither a valid invocation ID nor unit name.`);
  // systemctl reads this property after each job that it queues. Waiting would run the jobs of one command line one by one.
  if (member !== "Get" || body?.[1] !== "NeedDaemonReload") await view.settled((other) => other === name);
  const subject = { view, ...view.peek(name) };
  const all: Methods = {
    ...bind(unitMethods(client), "Unit", name),
    // The manager refuses these for a unit that is not loaded, but addressing a unit counts as loading it.
    ...(view.table.get(name) === undefined ? withoutEffect : {}),
  };
  const { GetProcesses, ...methods } = all;
  return {
    interfaces: [
      {
        name: `${serviceName}.${sectionOf(subject.unit.type)}`,
        methods: GetProcesses === undefined ? {} : { GetProcesses },
        properties: () => typeProperties(subject),
      },
      { name: `${serviceName}.Unit`, methods, properties: () => unitProperties(subject) },
    ],
  };
}

function jobObject({ view }: Client, unit: Unit): BusObject {
  const [id, name, type, state, , path] = jobRow(unit);
  const properties = {
    Id: ["u", id],
    Unit: ["(so)", [name, path]],
    JobType: ["s", type],
    State: ["s", state],
  } as const;
  return {
    interfaces: [
      { name: `${serviceName}.Job`, methods: bind(jobMethods(view), "Job", id), properties: () => properties },
    ],
  };
}

/** The object that a call addresses, as of now. Throws `CallError`. */
export async function resolveObject(client: Client, call: Message): Promise<BusObject> {
  const { view } = client;
  const { path = "/" } = call;
  await view.catchUp();
  if (path === managerPath) return { interfaces: [managerInterface(client)], children: ["job", "unit"] };
  if (path.startsWith(`${managerPath}/unit/`))
    return unitObject(client, unescapeLabel(path.slice(`${managerPath}/unit/`.length)), call);
  const busy = unitsWithJobs(view);
  const owner = busy.find(({ state }) => jobPath(state.job?.id ?? 0) === path);
  if (owner !== undefined) return jobObject(client, owner);
  const children = new Map([
    ["/", ["org"]],
    ["/org", ["freedesktop"]],
    ["/org/freedesktop", ["systemd1"]],
    [`${managerPath}/unit`, view.table.all().map(({ name }) => escapeLabel(name))],
    [`${managerPath}/job`, busy.map(({ state }) => String(state.job?.id))],
  ]).get(path);
  if (children === undefined) throw busError("UnknownObject", `Unknown object '${path}'.`);
  return { interfaces: [], children };
}
