import type { ControllerRevision, StatefulSet } from "../../../types/apps.ts";
import type { Pod } from "../../../types/pod.ts";
import { podFromTemplate } from "../new-pod.ts";
import type { Moment } from "../plan.ts";
import { markOf, revisionLabel, templateOf } from "../revisions.ts";
import { claimName } from "./retention.ts";

/** The ordinal in a pod's name: 2 for `db-2`. Undefined if the name does not belong to the set. */
export function ordinalOf(set: StatefulSet, name: string): number | undefined {
  const prefix = `${set.metadata.name}-`;
  const rest = name.startsWith(prefix) ? name.slice(prefix.length) : "";
  return /^(0|[1-9]\d*)$/.test(rest) ? Number(rest) : undefined;
}

/** The pod for one ordinal, with its stable name, host name and claims. */
export function statefulPod(set: StatefulSet, ordinal: number, revision: ControllerRevision, moment: Moment): Pod {
  const name = `${set.metadata.name}-${ordinal}`;
  const template = templateOf(revision);
  const claims = (set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata.name);
  const volumes = (template.spec.volumes ?? []).filter((volume) => !claims.includes(volume.name));
  const own = claims.map((claim) => ({ name: claim, persistentVolumeClaim: { claimName: claimName(claim, name) } }));
  const { serviceName } = set.spec;
  const spec = {
    ...template.spec,
    hostname: name,
    ...(serviceName === undefined || serviceName === "" ? {} : { subdomain: serviceName }),
    ...(volumes.length + own.length === 0 ? {} : { volumes: [...volumes, ...own] }),
  };
  return podFromTemplate({ ...template, spec }, set, moment, {
    name,
    generateName: `${set.metadata.name}-`,
    labels: {
      ...template.metadata?.labels,
      [revisionLabel]: markOf(set, revision),
      "statefulset.kubernetes.io/pod-name": name,
      "apps.kubernetes.io/pod-index": String(ordinal),
    },
  });
}
