/** Reaches a path of a service as it was at a point of the history. Neither the service nor the project's files are needed. */
import { posix } from "node:path";
import { hint } from "@revoada/utils";
import {
  type AppPoint,
  choosePoint,
  type Container,
  describePoint,
  historyPointAnnotation,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { recordName } from "../../../names.ts";
import { parseRecord } from "../../../record.ts";
import { splitSite } from "../../../storage/history.ts";
import { isWithin } from "../../../storage/mounts.ts";
import { note, warn } from "../../api/caller.ts";
import { refusal } from "../../api/errors.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { removeHelper, usersOf } from "../../cluster/helper-pods.ts";
import { runScript } from "../../cluster/pod-script.ts";
import { type LiveWorkload, readLiveWorkloads } from "../../cluster/workloads.ts";
import { pathInPod, placeholderWorkload, startClaimPod } from "../../data/claim-pod.ts";
import { deployedServices } from "../../data/mounted-places.ts";
import { pullsOf } from "../../data/record-annotations.ts";
import { type ProjectHistory, requireHistory } from "../../history/project-history.ts";
import { copyFailure } from "./destination-rules.ts";
import type { PathAccess, ServicePath } from "./path-access.ts";

/** Prints the volume's directory and the path. With `$3`, a link at its end is followed too. */
const resolveScript = `real() { readlink -f "$1" 2>/dev/null || printf %s "$1"; }
  if [ -n "$3" ] || [ "$1" = "$2" ]; then path=$(real "$2"); else path=$(real "\${2%/*}")/\${2##*/}; fi
  printf '%s\\0%s' "$(real "$1")" "$path"`;

/** By the path in its container, where each volume of a service is. The record also knows services that are down or gone. */
export function placesOf(
  service: string,
  running: readonly LiveWorkload[],
  stored: KubernetesObject | undefined,
): ReadonlyMap<string, string> {
  const { mounts, formerMounts, places } = parseRecord(stored);
  const sites = [...formerMounts, ...mounts].map(([site, volume]) => ({
    ...splitSite(site),
    place: places.get(volume),
  }));
  const deployed = deployedServices(running);
  const found = new Map([
    ...sites.flatMap((site) => (site.service === service ? [[site.target, site.place ?? ""] as const] : [])),
    ...(deployed.find(({ name }) => name === service)?.places ?? []),
  ]);
  if (found.size > 0) return found;
  const known = [...new Set([...sites.map((site) => site.service), ...deployed.map(({ name }) => name)])];
  throw refusal(
    known.includes(service) ? `${service} has no volumes` : `no service ${service} has volumes${hint(service, known)}`,
  );
}

/** The same at a point. Undefined if the service had no volumes then, as when it had left the file or had another name. */
export function placesAt(
  service: string,
  { points }: ProjectHistory,
  point: AppPoint,
): ReadonlyMap<string, string> | undefined {
  const { mounts = {} } = points.findLast((one) => one.number <= point.number && one.mounts !== undefined) ?? {};
  const own = Object.entries(mounts).filter(([site]) => splitSite(site).service === service);
  return own.length === 0 ? undefined : new Map(own.map(([site, place]) => [splitSite(site).target, `claim ${place}`]));
}

/** Returns the mount paths whose files the history has. */
export function pathsIn({ claim }: ProjectHistory, places: ReadonlyMap<string, string>): readonly string[] {
  return [...places].flatMap(([path, place]) => (claim && isWithin(place, `claim ${claim}`) ? path : [])).toSorted();
}

/** The node shows the point only if the pod can write to none of its claims. It runs wherever that claim is. */
function asViewer(pod: Pod, claimName: string, point: number): Pod {
  const { nodeName: _name, nodeSelector: _selector, affinity: _affinity, ...spec } = pod.spec;
  const [helper] = spec.containers as readonly [Container];
  const volumeMounts = [{ name: "claim", mountPath: pathInPod(claimName, ""), readOnly: true }];
  const volumes = [{ name: "claim", persistentVolumeClaim: { claimName, readOnly: true } }];
  return {
    ...pod,
    metadata: { ...pod.metadata, annotations: { [historyPointAnnotation]: String(point) } },
    spec: { ...spec, containers: [{ ...helper, volumeMounts }], volumes },
  };
}

function startViewer(
  api: ProjectApi,
  claim: string,
  { number }: AppPoint,
  running: readonly LiveWorkload[],
  record: KubernetesObject | undefined,
): Promise<Pod> {
  const own = usersOf(
    claim,
    running.map(({ workload }) => workload),
  );
  const users = own.length > 0 ? own : [placeholderWorkload(claim, pullsOf([], record))];
  return startClaimPod(api, {
    purpose: "history",
    users,
    failure: copyFailure,
    adapt: (pod) => asViewer(pod, claim, number),
  });
}

/** Rejects with `COMPOSE_NO_HISTORY`, `HISTORY_NO_POINT`, `COMPOSE_REFUSED` or `COMPOSE_COPY_FAILED`. */
export async function openPathAt(
  api: ProjectApi,
  wanted: ServicePath,
  when: string,
  follows: boolean,
): Promise<PathAccess> {
  if (wanted.index !== undefined) throw refusal("--at takes no --index: replicas share their volumes");
  const history = await requireHistory(api);
  const point = choosePoint(history, when, Date.now());
  const [running, record] = await Promise.all([readLiveWorkloads(api), api.get("ConfigMap", recordName)]);
  const path = posix.resolve("/", wanted.path);
  const places = placesAt(wanted.service, history, point) ?? placesOf(wanted.service, running, record);
  const [target = ""] = [...places.keys()]
    .filter((one) => isWithin(path, one))
    .toSorted((one, other) => other.length - one.length);
  const [, claim, subPath = ""] = /^claim ([^/]+)\/?(.*)$/s.exec(places.get(target) ?? "") ?? [];
  if (claim === undefined || claim !== history.claim) {
    const kept = pathsIn(history, places);
    throw refusal(`the history does not have ${path}. Of ${wanted.service}, it has: ${kept.join(", ") || "no files"}`);
  }
  note(api.caller, `reading ${describePoint(point)}`);
  for (const inner of places.keys())
    if (inner !== path && isWithin(inner, path))
      warn(api.caller, `${inner} is another volume, whose files are left out`);
  const pod = await startViewer(api, claim, point, running, record);
  try {
    const shell = { pod, failure: copyFailure };
    const root = pathInPod(claim, subPath);
    const words = [root, posix.join(root, posix.relative(target, path)), follows ? "follow" : ""];
    const resolved = await runScript(api, { ...shell, script: resolveScript, words });
    const [realRoot = "", found = ""] = resolved.split("\0");
    if (!isWithin(realRoot, pathInPod(claim, "")) || !isWithin(found, realRoot))
      throw copyFailure(`a link in ${path} is absolute, or leads out of its volume. Name the path that it leads to`);
    const confirm = async (): Promise<void> => {
      const failure = () =>
        copyFailure(`the files of point ${point.number} have given way or moved meanwhile. Try again`);
      await runScript(api, { pod, script: '[ -n "$(ls -A "$1")" ]', words: [pathInPod(claim, "")], failure });
    };
    return { shell, path: found, confirm, [Symbol.asyncDispose]: () => removeHelper(api, pod) };
  } catch (error) {
    await removeHelper(api, pod);
    throw error;
  }
}
