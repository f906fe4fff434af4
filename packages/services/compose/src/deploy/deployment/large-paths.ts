/** Backups have a path of a machine above 10 GB only if its owner wants that, so `up` has them choose. */
import { FabricError, isFabricError } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { shellWord, waitAtMost } from "@revoada/utils";
import { machinePathsOf, type Volume } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { parseRecord } from "../../record.ts";
import { isWithin } from "../../storage/mounts.ts";
import { warn } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { removeHelper } from "../cluster/helper-pods.ts";
import { streamScript } from "../cluster/pod-script.ts";
import type { Step } from "../cluster/rollout.ts";
import { withTemplate, type Workload } from "../cluster/workloads.ts";
import { startClaimPod } from "../data/claim-pod.ts";

/** As in `@revoada/backup`. */
const maxUnchosenBytes = 10_000_000_000;
/** A path with many small files must not hold up each update. */
const measureMs = 30_000;
const mountPath = "/revoada-path";
/** Prints the length of each file. Its words go to `find`. */
const script = `find ${mountPath} "$@" -type f -exec stat -c %s {} +`;

interface Unchosen {
  /** As flags name it. */
  readonly volume: string;
  readonly source: NonNullable<Volume["hostPath"]>;
  readonly workload: Workload;
  /** The relative paths that backups leave out. */
  readonly without: readonly string[];
}

const failure = (why: string): FabricError => new FabricError("COMPOSE_REFUSED", why);

/** The written paths without a choice that are new, or that get new containers. An `up` that changes nothing measures nothing. */
function unchosenPaths(
  steps: readonly Step[],
  before: KubernetesObject | undefined,
  after: KubernetesObject | undefined,
): readonly Unchosen[] {
  const known = parseRecord(before).backups;
  const { backups, places } = parseRecord(after);
  return [...backups].flatMap(([place, note]) => {
    const [, node, path] = /^node ([^:]+):(.+)$/s.exec(place) ?? [];
    const [volume] = [...places].find(([, other]) => other === place) ?? [];
    if (note !== "write" || path === undefined || volume === undefined) return [];
    const without = [...backups].flatMap(([other, kind]) =>
      kind.startsWith("exclude") && isWithin(other, place) ? other.slice(place.length + 1) : [],
    );
    const users = steps.flatMap(({ workload, isChanged }) => {
      const { volumes, nodeSelector } = workload.spec.template.spec;
      const source = volumes?.find(({ hostPath }) => hostPath?.path === path)?.hostPath;
      const isDue = isChanged || known.get(place) !== note;
      return source && isDue && nodeSelector?.["kubernetes.io/hostname"] === node ? { source, workload } : [];
    });
    // The trees of the system are no data, however large they are.
    const isData = machinePathsOf({ volumes: [{ name: "", hostPath: { path } }] })[0]?.type === "data";
    return isData && users[0] ? { volume, without, ...users[0] } : [];
  });
}

function withPath(pod: Pod, hostPath: Unchosen["source"]): Pod {
  const volumeMounts = [{ name: "path", mountPath, readOnly: true }];
  const containers = pod.spec.containers.map((container) => ({ ...container, volumeMounts }));
  return { ...pod, spec: { ...pod.spec, containers, volumes: [{ name: "path", hostPath }] } };
}

async function exceedsLimit(api: ProjectApi, pod: Pod, without: readonly string[]): Promise<boolean> {
  const literal = (path: string): string => path.replaceAll(/[*?[\\]/g, "\\$&");
  const words = without.flatMap((path) => ["-path", `${mountPath}/${literal(path)}`, "-prune", "-o"]);
  let bytes = 0;
  let rest = "";
  for await (const chunk of streamScript(api, { pod, script, words, failure })) {
    const lines = (rest + Buffer.from(chunk).toString()).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) bytes += Number(line);
    if (bytes > maxUnchosenBytes) return true;
  }
  return false;
}

/** In a pod, because the machine may be another, and the user may see only what their pods may. */
async function isLarge(api: ProjectApi, { source, workload, without }: Unchosen): Promise<boolean> {
  // Its claims may not exist yet.
  const users = [withTemplate(workload, { volumes: [] })];
  const pod = await startClaimPod(api, { purpose: "measure", users, failure, adapt: (one) => withPath(one, source) });
  try {
    const answer = await waitAtMost(measureMs, exceedsLimit(api, pod, without), { clock: systemClock() });
    if (answer === undefined) throw failure(`it took over ${measureMs / 1000} s`);
    return answer;
  } finally {
    await removeHelper(api, pod);
  }
}

/** `before` and `after` are the records of the last `up` and of this one. Rejects with `COMPOSE_REFUSED`. */
export async function checkLargePaths(
  api: ProjectApi,
  steps: readonly Step[],
  before: KubernetesObject | undefined,
  after: KubernetesObject | undefined,
): Promise<void> {
  const large: string[] = [];
  for (const path of unchosenPaths(steps, before, after)) {
    try {
      if (await isLarge(api, path)) large.push(path.volume);
    } catch (error) {
      if (!isFabricError(error, "COMPOSE_REFUSED", "KUBERNETES_FORBIDDEN", "AGENT_FAILED")) throw error;
      const outlook = "If it has more than 10 GB, the next backup will ask for a choice";
      warn(api.caller, `volume ${path.volume}: its size is not known: ${error.message}. ${outlook}`);
    }
  }
  if (large.length === 0) return;
  const word = (text: string): string => (/^[\w=:./-]+$/.test(text) ? text : shellWord(text));
  const flags = (value: string): string =>
    large.map((volume) => `--volume ${word(`${volume}:backup=${value}`)}`).join(" ");
  const subject = `${large.join(" and ")} ${large.length === 1 ? "has" : "each have"} more than 10 GB`;
  throw refusal(`${subject}. To back that up, pass ${flags("true")}; to leave it out, ${flags("false")}`);
}
