/** Copies local data into its claim. It is unpacked aside and renamed into place, so a service never sees a part of it. */
import { basename, posix } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { formatBytes } from "@revoada/fabric/unstable/commands";
import { ignore, unlessCode } from "@revoada/fabric/unstable/failures";
import type { Pod } from "@revoada/workload/objects";
import { stateOfPod } from "@revoada/workload/unstable/programs";
import { note, warn } from "../caller.ts";
import { type CommandStream, exitCodeOf } from "../client.ts";
import { helperPod, removeHelper, startHelper, usersOf, volumesOf } from "../helper-pods.ts";
import { archiveOf, importFailure, type LocalData, measure } from "../local/local-data.ts";
import type { ProjectApi } from "../project-api.ts";
import { isRunning } from "../service-state.ts";
import { containerOf, containersIn, type Workload } from "../workloads.ts";

/** For projects whose own images have no shell or tar. */
const fallbackImage = "docker.io/library/busybox:1.37";
const mountPath = "/revoada-claims";
const lifetimeSeconds = 7 * 86_400;
const maxOutputLength = 2000;

/** Each gets the volume's place, a directory to unpack in, and the name of the archive's top entry. */
const scripts = {
  findTools: "for tool in tar cat ls mkdir mv rm rmdir sync; do command -v $tool; done",
  clear: 'rm -rf "${2%/*}"',
  inspect: 'if [ -d "$1" ]; then ls -A "$1"; elif [ -e "$1" ]; then echo file; fi',
  digest: '[ ! -f "$1" ] || sha256sum <"$1"',
  // cat takes the padding after the archive's end.
  unpack: 'mkdir -p "$2"; tar -xpf - -C "$2"; cat >/dev/null; sync -f "$2" || sync',
  // rmdir fails if anything has been written there meanwhile. Later volumes inherit the mode of the parents.
  commit: '[ ! -e "$1" ] || rmdir "$1"; umask 0; mkdir -p "${1%/*}"; mv "$2/$3" "$1"; sync -f "$1" || sync',
};

interface Transfer {
  readonly data: LocalData;
  readonly pod: Pod;
  readonly id: number;
}

async function outputOf(stream: CommandStream, data: LocalData): Promise<string> {
  let output = "";
  for await (const { channel, bytes } of stream.receive()) {
    if (channel !== "exit") output = (output + Buffer.from(bytes).toString()).slice(-maxOutputLength);
    else if (exitCodeOf(bytes) === 0) return output;
    else throw importFailure(data, output || `the pod's command ended with code ${exitCodeOf(bytes)}`);
  }
  throw importFailure(data, "the connection to its pod was lost");
}

async function sendArchive({ caller }: ProjectApi, stream: CommandStream, data: LocalData): Promise<void> {
  let sentBytes = 0;
  try {
    for await (const bytes of archiveOf(caller, data)) {
      await stream.send({ channel: "stdin", bytes });
      sentBytes += bytes.length;
      caller.report({ type: "transfer", subject: data.volume, bytes: sentBytes, totalBytes: data.bytes });
    }
    await stream.send({ channel: "stdin", bytes: new Uint8Array() });
  } catch (error) {
    // The reader learns why the connection has ended.
    if (isFabricError(error)) throw error;
  } finally {
    caller.report({ type: "transferred", subject: data.volume });
  }
}

async function run(api: ProjectApi, { data, pod, id }: Transfer, script: keyof typeof scripts): Promise<string> {
  const { name } = pod.metadata;
  const inClaim = (path: string): string => posix.join(mountPath, data.claim, path);
  const places = [inClaim(data.subPath), inClaim(`.revoada-import/${name}-${id}`), basename(data.source)];
  const command = ["sh", "-ec", scripts[script], "sh", ...places];
  const call = { container: containerOf(pod), command, stdin: script === "unpack", tty: false };
  using stream = await api.client.exec(api.pathOf("Pod", name), call, api.caller.signal);
  const [output] = await Promise.all([outputOf(stream, data), call.stdin ? sendArchive(api, stream, data) : undefined]);
  return output;
}

function importPod(workload: Workload, image: string): Pod {
  const volumes = volumesOf(workload);
  const container = {
    image,
    imagePullPolicy: "IfNotPresent",
    command: ["sleep", String(lifetimeSeconds)],
    securityContext: { runAsUser: 0, runAsGroup: 0 },
    volumeMounts: volumes.map(({ name, persistentVolumeClaim: claim }) => ({
      name,
      mountPath: `${mountPath}/${claim?.claimName}`,
    })),
  } as const;
  return helperPod("import", workload, container, { volumes });
}

async function canReceive(api: ProjectApi, data: LocalData, pod: Pod): Promise<boolean> {
  const live = await startHelper(api, pod);
  const { phase, text } = stateOfPod(live);
  if (phase === "blocked") throw importFailure(data, text);
  if (!isRunning(live)) return false;
  const unlessLacking = unlessCode("COMPOSE_IMPORT_FAILED", "AGENT_FAILED");
  return (await run(api, { data, pod, id: 0 }, "findTools").catch(unlessLacking)) !== undefined;
}

/** Tries the images of the services that mount the claim, which have been pulled. */
async function startReceiver(api: ProjectApi, data: LocalData, workloads: readonly Workload[]): Promise<Pod> {
  const users = usersOf(data.claim, workloads);
  const fallback = users.slice(0, 1).map((user) => importPod(user, fallbackImage));
  for (const pod of [
    ...users.flatMap((user) => containersIn(user).map(({ image = "" }) => importPod(user, image))),
    ...fallback,
  ]) {
    let isFit = false;
    try {
      isFit = await canReceive(api, data, pod);
      if (isFit) return pod;
    } finally {
      if (!isFit) await removeHelper(api, pod);
    }
  }
  const remedy = data.isCopy ? ". If the app only reads the file, mount it with :ro" : "";
  throw importFailure(data, `neither its services' images nor ${fallbackImage} can run sh and tar${remedy}`);
}

/** A local edit must not hide what the app has written to the earlier copy. */
async function checkReplaced(api: ProjectApi, transfer: Transfer): Promise<void> {
  const { data } = transfer;
  if (data.replaces === undefined) return;
  const { subPath, digests } = data.replaces;
  const output = await run(api, { ...transfer, data: { ...data, subPath } }, "digest");
  if (output === "" || digests.some((digest) => output.includes(digest))) return;
  const remedy = `Read that with revoada compose exec ${data.service} cat, merge it into yours, and pass --abandon ${data.volume}`;
  throw importFailure(data, `both the local file and the app's copy have changed. ${remedy}`);
}

async function stage(api: ProjectApi, transfers: readonly Transfer[]): Promise<readonly Transfer[]> {
  const staged: Transfer[] = [];
  for (const transfer of transfers) await run(api, transfer, "clear");
  for (const transfer of transfers) {
    const { volume, bytes, isCopy } = transfer.data;
    await checkReplaced(api, transfer);
    if ((await run(api, transfer, "inspect")) !== "") {
      if (!isCopy) warn(api.caller, `${volume} is not imported: the cluster has data for it, which may be newer`);
      continue;
    }
    note(api.caller, `${volume}: importing ${formatBytes(bytes)}`);
    await run(api, transfer, "unpack");
    staged.push(transfer);
  }
  for (const { data } of staged) {
    const after = await measure(data.source, api.caller.signal).catch(ignore("a file has vanished, which is a change"));
    api.caller.signal.throwIfAborted();
    if (after?.fingerprint !== data.fingerprint)
      throw importFailure(
        data,
        "it changed during the copy. Stop what writes to it, such as with: docker compose stop",
      );
  }
  return staged;
}

/** Imports all volumes or none, and never over data that a claim has. Rejects with `COMPOSE_IMPORT_FAILED`. */
export async function importData(
  api: ProjectApi,
  imports: readonly LocalData[],
  workloads: readonly Workload[],
): Promise<void> {
  const pods = new Map<string, Pod>();
  const transfers: Transfer[] = [];
  try {
    for (const [id, data] of imports.entries()) {
      const pod = pods.get(data.claim) ?? (await startReceiver(api, data, workloads));
      pods.set(data.claim, pod);
      transfers.push({ data, pod, id });
    }
    for (const transfer of await stage(api, transfers)) {
      await run(api.uninterrupted(), transfer, "commit");
      const { volume, isCopy } = transfer.data;
      note(
        api.caller,
        `${volume}: ${isCopy ? "the app has a writable copy" : "imported. The local copy is no longer used"}`,
      );
    }
  } finally {
    const last = api.uninterrupted();
    for (const transfer of transfers) await run(last, transfer, "clear").catch(ignore("the next import clears it"));
    for (const pod of pods.values()) await removeHelper(api, pod);
  }
}
