/** Each volume that has lost writes is told of: in the message about its node if that comes in time, else in one of its own. */
import type { App, Incident, IncidentProgram, IncidentVolume } from "@revoada/fabric";
import { describeIncident } from "@revoada/fabric/formation";
import { ownsPod } from "./loss-impact.ts";
import type { Draft } from "./message.ts";
import { formatTime } from "./text.ts";

export function keyOf({ namespace, name, failedOverMs }: IncidentVolume): string {
  return `${namespace}/${name} ${failedOverMs}`;
}

/** One for each app, muted ones too, and for each volume without an app. Only pods tell of a failover by a leader of an earlier release. */
export function lossesOf(
  apps: readonly App[],
  volumes: readonly IncidentVolume[],
  programs: readonly IncidentProgram[] = [],
): readonly string[] {
  const ofVolumes = volumes.flatMap(({ namespace, name, lostWritesMs }) => {
    const owners = apps.filter(({ claims }) => claims.includes(`${namespace}/${name}`)).map((app) => app.name);
    return (owners.length > 0 ? owners : [`volume ${namespace}/${name}`]).map((who) => ({ who, lostWritesMs }));
  });
  const ofPods = programs.flatMap((program) => {
    const { lostWritesMs } = program;
    if (lostWritesMs === undefined) return [];
    return apps.filter((app) => ownsPod(app, program)).map(({ name }) => ({ who: name, lostWritesMs }));
  });
  return [...Map.groupBy([...ofVolumes, ...ofPods], ({ who }) => who)].map(([who, own]) => {
    const mostMs = Math.max(...own.map(({ lostWritesMs }) => lostWritesMs));
    return `${who} lost up to ${Math.ceil(mostMs / 1000)} s of writes`;
  });
}

/** The message about some volumes of an incident. */
export function lostWritesDraft(incident: Incident, volumes: readonly IncidentVolume[], apps: readonly App[]): Draft {
  const [first, ...others] = lossesOf(apps, volumes);
  const { summary } = describeIncident({ ...incident, volumes, programs: [] }, formatTime);
  const more = others.length === 1 ? "another" : `${others.length} others`;
  return {
    event: "incident",
    severity: "warning",
    title: others.length === 0 ? `${first}` : `${first}, and ${more} lost writes too`,
    lines: [[first, ...others].join(", "), summary],
    action: `For the steps, run: revoada incidents ${incident.id}`,
  };
}
