/** Copies local data into its claim. It is unpacked aside and renamed into place, so a service never sees a part of it. */
import { createReadStream } from "node:fs";
import { basename, posix } from "node:path";
import { formatBytes, ignore, shellWord } from "@revoada/utils";
import type { Pod } from "@revoada/workload/objects";
import { note, warn, withProgress } from "../../api/caller.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { type PodScript, runScript } from "../../cluster/pod-script.ts";
import type { Workload } from "../../cluster/workloads.ts";
import { importFailure, type LocalData, measure } from "../../local/local-data.ts";
import { archiveOf } from "../../local/tar.ts";
import { awaitStandbys } from "../await-standbys.ts";
import { ClaimPods, pathInPod } from "../claim-pod.ts";
import { checkedArchive, findGnuTar, prepareSending } from "../extended-attributes.ts";

/** Each gets the volume's place, a directory to unpack in, and where the volume is after that. */
const scripts = {
  clear: 'rm -rf "${2%/*}"',
  inspect: 'if [ -d "$1" ]; then ls -A "$1"; elif [ -e "$1" ]; then echo file; fi',
  digest: '[ ! -f "$1" ] || sha256sum <"$1"',
  // cat takes the padding after the archive's end.
  unpack: 'mkdir -p "$2"; tar -xpf - -C "$2"; cat >/dev/null; sync -f "$2" || sync',
  // The user's archive may have names of owners, which mean other numbers in this image.
  unpackGiven: 'mkdir -p "$2"; tar --numeric-owner -xpf - -C "$2"; cat >/dev/null; ls -d "$3"; sync -f "$2" || sync',
  // BusyBox's tar gives links to root.
  ownLinks: 'cd "$3"; sh -e',
  // rmdir fails if anything has been written there meanwhile. Later volumes inherit the mode of the parents.
  commit: '[ ! -e "$1" ] || rmdir "$1"; umask 0; mkdir -p "${1%/*}"; mv "$3" "$1"; sync -f "$1" || sync',
};

interface Transfer {
  readonly data: LocalData;
  readonly pod: Pod;
  readonly id: number;
}

const linksPerCommand = 200;

function* chownCommands({ links }: LocalData): Generator<Buffer> {
  for (const [owner, all] of Map.groupBy(links, (link) => link.owner))
    for (let start = 0; start < all.length; start += linksPerCommand) {
      const paths = all.slice(start, start + linksPerCommand).map(({ path }) => shellWord(`.${path}`));
      yield Buffer.from(`chown -h ${owner} ${paths.join(" ")}\n`, "latin1");
    }
}

function run(
  api: ProjectApi,
  { data, pod, id }: Transfer,
  name: keyof typeof scripts,
  input?: PodScript["input"],
  prelude = "",
): Promise<string> {
  const { claim, source } = data;
  const failure = (why: string) => importFailure(data, why);
  const staging = pathInPod(claim, `.revoada-import/${pod.metadata.name}-${id}`);
  const words = [pathInPod(claim, data.subPath), staging, posix.join(staging, data.archiveEntry ?? basename(source))];
  return runScript(api, { pod, script: prelude + scripts[name], words, input, failure });
}

async function unpack(api: ProjectApi, transfer: Transfer): Promise<void> {
  const { caller } = api;
  const { data, pod } = transfer;
  const { volume, source, bytes } = data;
  const failure = (why: string) => importFailure(data, why);
  if (data.archiveEntry === undefined) {
    const sending = await prepareSending(api, { pod, failure }, source);
    const archive = withProgress(caller, volume, bytes, archiveOf(caller, source, failure, sending));
    await run(api, transfer, "unpack", archive, sending.unpacking);
  } else {
    const tar = await findGnuTar(api, { pod, failure });
    const archive = checkedArchive(withProgress(caller, volume, bytes, createReadStream(source)), tar, failure);
    await run(api, transfer, "unpackGiven", archive, tar?.unpacking);
  }
  if (data.links.length > 0) await run(api, transfer, "ownLinks", chownCommands(data));
}

/** A local edit must not hide what the app has written to the earlier copy. */
async function checkReplaced(api: ProjectApi, transfer: Transfer): Promise<void> {
  const { data } = transfer;
  if (data.replaces === undefined) return;
  const { subPath, digests } = data.replaces;
  const output = await run(api, { ...transfer, data: { ...data, subPath } }, "digest");
  if (output === "" || digests.some((digest) => output.includes(digest))) return;
  const remedy = `Read that with revoada compose exec ${data.service} cat, merge it into yours, and pass --abandon ${shellWord(data.volume)}`;
  throw importFailure(data, `both the local file and the app's copy have changed. ${remedy}`);
}

async function stage(api: ProjectApi, transfers: readonly Transfer[]): Promise<readonly Transfer[]> {
  const staged: Transfer[] = [];
  for (const transfer of transfers) await run(api, transfer, "clear");
  for (const transfer of transfers) {
    const { volume, bytes, isCopy, origin } = transfer.data;
    await checkReplaced(api, transfer);
    if ((await run(api, transfer, "inspect")) !== "") {
      if (!isCopy) warn(api.caller, `${volume} is not imported: the cluster has data for it, which may be newer`);
      continue;
    }
    note(api.caller, `${volume}: importing ${formatBytes(bytes)}${origin === undefined ? "" : ` from ${origin}`}`);
    await unpack(api, transfer);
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

/**
 * Imports all volumes or none, and never over data that a claim has. Rejects with `COMPOSE_IMPORT_FAILED`.
 *
 * `beforeCommit` is for other work that can fail. Data that a failed `up` left in place would be old by the next one.
 */
export async function importData<T>(
  api: ProjectApi,
  imports: readonly LocalData[],
  workloads: readonly Workload[],
  beforeCommit: () => Promise<T>,
): Promise<T> {
  await using pods = new ClaimPods(api, "import", workloads);
  const transfers: Transfer[] = [];
  try {
    for (const [id, data] of imports.entries()) {
      const remedy = data.isCopy ? ". If the app only reads the file, mount it with :ro" : "";
      transfers.push({ data, pod: await pods.on(data.claim, (why) => importFailure(data, why + remedy)), id });
    }
    const staged = await stage(api, transfers);
    const outcome = await beforeCommit();
    for (const transfer of staged) {
      await run(api.uninterrupted(), transfer, "commit");
      const { volume, isCopy, origin } = transfer.data;
      const result = `imported. ${origin === undefined ? "The local copy" : "The original"} is no longer used`;
      note(api.caller, `${volume}: ${isCopy ? "the app has a writable copy" : result}`);
    }
    if (staged.length > 0) await awaitStandbys(api.uninterrupted(), "import");
    return outcome;
  } finally {
    const last = api.uninterrupted();
    for (const transfer of transfers) await run(last, transfer, "clear").catch(ignore("the next import clears it"));
  }
}
