import type { Signal } from "../bus/connection.ts";
import { type Properties, propertiesInterface } from "../bus/objects.ts";
import type { Notice } from "../core/manager.ts";
import { activeStateOf } from "../core/unit.ts";
import { commandKeys } from "../unit-file/settings.ts";
import { sectionOf } from "../unit-file/unit-name.ts";
import type { ClusterView, Update } from "./cluster-view.ts";
import { managerSignals } from "./manager-interface.ts";
import { jobPath, managerPath, serviceName, unitPath } from "./paths.ts";
import { typeStateProperties, unitStateProperties } from "./unit-properties.ts";

/** Properties that may have changed, and that a client must read again. */
const invalidated: Readonly<Record<string, readonly string[]>> = {
  Unit: ["Conditions", "Asserts"],
  Service: commandKeys.flatMap((key) => [key, `${key}Ex`]),
};

function managerSignal(member: keyof typeof managerSignals, ...body: unknown[]): Signal {
  return { path: managerPath, interface: `${serviceName}.Manager`, member, signature: managerSignals[member], body };
}

/** A unit may pass through several states in one transaction. `step` is one of them. */
function propertiesChanged(view: ClusterView, name: string, step?: Notice & { type: "state" }): Signal[] {
  const subject = { view, ...view.peek(name) };
  const { unit } = subject;
  const signal = (section: string, properties: Properties): Signal => ({
    path: unitPath(name),
    interface: propertiesInterface,
    member: "PropertiesChanged",
    signature: "sa{sv}as",
    body: [`${serviceName}.${section}`, Object.entries(properties), invalidated[section] ?? []],
  });
  const { sub, result, job } = step ?? { ...unit.state, ...unit.shown, job: unit.state.job?.id ?? 0 };
  return [
    ...(unit.type === "target"
      ? []
      : [signal(sectionOf(unit.type), { ...typeStateProperties(subject), Result: ["s", result] })]),
    signal("Unit", {
      ...unitStateProperties(unit),
      ActiveState: ["s", activeStateOf(sub)],
      SubState: ["s", sub],
      Job: ["(uo)", [job, jobPath(job)]],
    }),
  ];
}

export function signalsOfNotice(view: ClusterView, notice: Notice): Signal[] {
  if (notice.type === "reloaded") return [managerSignal("Reloading", true), managerSignal("Reloading", false)];
  if (notice.type === "state") return propertiesChanged(view, notice.unit, notice);
  return [
    managerSignal(
      notice.type,
      notice.job,
      jobPath(notice.job),
      notice.unit,
      ...("result" in notice ? [notice.result] : []),
    ),
  ];
}

/** All signals of one transaction, for clients that have subscribed. */
export function signalsOfUpdate(view: ClusterView, { before, notices, haveLinksChanged }: Update): Signal[] {
  const { table } = view;
  const noticed = notices.flatMap((notice) => ("unit" in notice ? notice.unit : []));
  const names = [...new Set([...noticed, ...[...before.all(), ...table.all()].map(({ name }) => name)])];
  const hasChangedQuietly = (name: string): boolean => {
    const old = before.get(name);
    const current = table.get(name);
    if (old === undefined || current === undefined || noticed.includes(name)) return false;
    return (
      old.mainPid !== current.mainPid ||
      old.state.pod?.outage !== current.state.pod?.outage ||
      (old.state.statusText ?? "") !== (current.state.statusText ?? "")
    );
  };
  return [
    ...(haveLinksChanged ? [managerSignal("UnitFilesChanged")] : []),
    ...names
      .filter((name) => before.get(name) === undefined)
      .map((name) => managerSignal("UnitNew", name, unitPath(name))),
    ...notices.flatMap((notice) => signalsOfNotice(view, notice)),
    ...names.filter(hasChangedQuietly).flatMap((name) => propertiesChanged(view, name)),
    ...names
      .filter((name) => table.get(name) === undefined)
      .map((name) => managerSignal("UnitRemoved", name, unitPath(name))),
  ];
}
