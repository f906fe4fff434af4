import type { Method, Methods } from "../bus/objects.ts";
import { busError } from "../core/errors.ts";
import type { QueuedJob, Request } from "../core/requests.ts";
import { checkUnitName } from "../core/unit-table.ts";

import { readDefinition } from "../unit-file/definition.ts";
import { droppedSettingsError } from "../unit-file/dropped-settings.ts";
import { splitName, supportedTypes } from "../unit-file/unit-name.ts";
import type { Client } from "./cluster-view.ts";
import { jobPath, unitPath } from "./paths.ts";
import { type PropertyList, renderProperties, unknownProperty } from "./transient.ts";
import { controlGroupOf } from "./unit-properties.ts";

async function queue({ view, jobs }: Client, request: Request): Promise<readonly QueuedJob[]> {
  return view.request(request, ([first]) => first && jobs.add(first.id));
}

function refuseDropped(name: string, text: string): void {
  const error = droppedSettingsError(readDefinition(name, [{ path: name, text }]));
  if (error !== undefined) throw busError("NotSupported", `Unit ${name} is refused: ${error}.`);
}

async function setProperties(
  { view }: Client,
  name: string,
  isRuntime: boolean,
  properties: PropertyList,
): Promise<void> {
  const { unit } = view.peek(name);
  if (unit.loadError !== undefined) throw unit.loadError;
  const changes = properties.map((property) => {
    if (!/^(Description$|Memory|CPU(?!Sched|Affinity)|Tasks|IO(?!Sched))/.test(property[0]))
      throw unknownProperty(property[0]);
    const text = renderProperties(name, [property]);
    const path = `${isRuntime ? "run" : "etc"}/${unit.name}.d/50-${/^\w+(?==)/m.exec(text)?.[0]}.conf`;
    if (readDefinition(name, [{ path, text }]).warnings.length > 0)
      throw busError("InvalidArgs", `Value specified in ${property[0]} is out of range`);
    if (unit.settings.Manager === "cluster") refuseDropped(name, text);
    return { path, entry: { text } };
  });
  await view.changeFiles(changes);
  await view.request({ op: "reload", unit: name });
}

export async function startTransient(
  client: Client,
  mode: string,
  given: readonly (readonly [string, PropertyList])[],
): Promise<[string]> {
  const units = given.map(([name, properties]) => {
    checkUnitName(name);
    const { type } = splitName(name);
    if (type === "target" || !supportedTypes.includes(type))
      throw busError("InvalidArgs", `Unit type ${type} does not support transient units.`);
    const text = renderProperties(name, properties);
    refuseDropped(name, text);
    return { name, text };
  });
  const addsReference = given[0]?.[1].some(([key, [, value]]) => key === "AddRef" && value === true) === true;
  client.hasReferences ||= addsReference;
  const [job] = await queue(client, { op: "transient", units, mode, client: addsReference ? client.name : "" });
  return [jobPath(job?.id ?? 0)];
}

/** The tree of `systemctl status` without a unit. It asks no node, so it has only the main processes. */
function mainProcesses({ view }: Client): unknown[] {
  return view.table
    .all()
    .filter(({ mainPid }) => mainPid !== 0)
    .map((unit) => [controlGroupOf({ view, unit }), unit.mainPid, unit.settings.ExecStart[0]?.argv.join(" ") ?? ""]);
}

/** The methods of the Manager interface that take a unit's name first. Without `Unit` in their name, each unit has them too. */
export function unitMethods(client: Client): Methods {
  const { view } = client;
  const send = async (request: Request & { readonly unit: string }): Promise<readonly QueuedJob[]> => {
    client.hasReferences ||= request.op === "ref";
    await view.settled((name) => name === request.unit);
    const unit = view.table.get(request.unit);
    const triggered = unit?.type === "timer" ? unit.settings.Unit : undefined;
    const jobs = await queue(client, request);
    // A run that the timer triggered just before it was stopped must not begin long afterwards.
    await view.settled((name) => name === triggered);
    return jobs;
  };
  const job = (type: string): Method => [
    "ss",
    "o",
    async (unit: string, mode: string) => [jobPath((await send({ op: "job", unit, type, mode }))[0]?.id ?? 0)],
  ];
  const enqueue = async (unit: string, type: string, mode: string): Promise<unknown[]> => {
    const [first = [], ...others] = (await send({ op: "job", unit, type, mode })).map((one) => [
      one.id,
      jobPath(one.id),
      one.unit,
      unitPath(one.unit),
      one.type,
    ]);
    return [...first, others];
  };
  const kill = async (unit: string, whom: string, signal: number): Promise<void> => {
    await send({ op: "kill", unit, whom, signal });
    await view.settled((name) => name === unit);
  };
  const processes = async (name: string): Promise<unknown[]> => {
    if (name === "-.slice") return [mainProcesses(client)];
    const unit = view.table.require(name);
    return [(await view.processes(unit)).map(([pid, command]) => [controlGroupOf({ view, unit }), pid, command])];
  };
  return {
    StartUnit: job("start"),
    StopUnit: job("stop"),
    ReloadUnit: job("reload"),
    RestartUnit: job("restart"),
    TryRestartUnit: job("try-restart"),
    ReloadOrRestartUnit: job("reload-or-restart"),
    ReloadOrTryRestartUnit: job("reload-or-try-restart"),
    EnqueueUnitJob: ["sss", "uososa(uosos)", enqueue],
    KillUnit: ["ssi", "", kill],
    ResetFailedUnit: ["s", "", (unit: string) => send({ op: "reset-failed", unit })],
    RefUnit: ["s", "", (unit: string) => send({ op: "ref", unit, client: client.name })],
    UnrefUnit: ["s", "", (unit: string) => send({ op: "unref", unit, client: client.name })],
    SetUnitProperties: [
      "sba(sv)",
      "",
      (unit: string, isRuntime: boolean, list: PropertyList) => setProperties(client, unit, isRuntime, list),
    ],
    GetUnitProcesses: ["s", "a(sus)", processes],
  };
}
