/** Mounts `nfs` volumes at `POD/VOLUME` in the plugin's directory. The directories and the mount table are the only record. */
import { existsSync } from "node:fs";
import { mkdir, readdir, rmdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { VolumeContext, VolumeMounter, VolumeRequest } from "@revoada/fabric";
import { ignore, KeyedMutex, messageOf } from "@revoada/utils";
import { mountsBelow, runTool } from "@revoada/utils/runtime";
import { VolumeError } from "./errors.ts";
import { nfsArguments } from "./nfs-source.ts";

/** A server that takes longer to answer counts as hung. */
const answerMs = 5_000;
const abortRounds = 4;
/** Keeps mount(8) and umount(8) from looking at the file system. */
const blindly = ["--no-mtab", "--no-canonicalize", "--internal-only"];

const advice: readonly (readonly [RegExp, string])[] = [
  [/ is not installed$/, "install mount.nfs on the node, on Debian with nfs-common"],
  [/No such device/, "the node's kernel has no NFS client"],
  [/Failed to resolve/, "a Service is written NAME.NAMESPACE.svc"],
];

/** Resolves with the reason of a failure. */
function attempt(...command: readonly string[]): Promise<string | undefined> {
  return runTool(command, { timeoutMs: answerMs }).then(() => undefined, messageOf);
}

async function mount(
  { directory, objects }: VolumeContext,
  request: VolumeRequest,
  signal: AbortSignal,
): Promise<string> {
  const path = join(directory, request.pod.uid, request.name);
  if ((await mountsBelow(path)).length > 0) return path;
  const { remote, options } = await nfsArguments(request, objects);
  if (process.getuid?.() !== 0) throw new VolumeError("VOLUME_REFUSED", "nfs volumes need a node that runs as root");
  // An earlier mount.nfs may still succeed, so even this could meet the server.
  await runTool(["mkdir", "-p", path], { signal });
  await runTool(["mount.nfs", remote, path, "-n", "-o", options], { signal }).catch((error: unknown) => {
    const hints = advice.filter(([pattern]) => pattern.test(messageOf(error))).map(([, hint]) => hint);
    throw new VolumeError("VOLUME_REFUSED", [`cannot mount ${remote}: ${messageOf(error)}`, ...hints].join("; "));
  });
  return path;
}

/**
 * Fails the requests that wait for a hung server. Not even SIGKILL ends a program that waits for its writes, and they must not arrive after its
 * successor's. A forced unmount does it; of a second mount point, so that it can be repeated.
 */
async function abortRequests(podDirectory: string): Promise<void> {
  const paths = new Set((await mountsBelow(podDirectory)).map(({ path }) => path));
  const volumes = [...paths].filter((path) => dirname(path) === podDirectory && !path.endsWith(".abort"));
  const abort = async (path: string): Promise<void> => {
    // statfs(2) is never answered from a cache.
    if ((await attempt("stat", "--file-system", path)) === undefined) return;
    const second = `${path}.abort`;
    await mkdir(second).catch(ignore("it may exist from an earlier attempt"));
    // Closing a file sends one request after the other.
    for (let round = 0; round < abortRounds; round += 1) {
      if ((await attempt("mount", ...blindly, "--bind", path, second)) !== undefined) return;
      await attempt("umount", ...blindly, "--force", "--lazy", second);
    }
  };
  await Promise.all(volumes.map(abort));
}

async function unmount(podDirectory: string): Promise<void> {
  if (!existsSync(podDirectory)) return;
  await abortRequests(podDirectory);
  // Whoever lets go of a file system last waits for its server, after the mount is gone. That can be rmdir, which detaches copies in other namespaces.
  for (const { path } of (await mountsBelow(podDirectory)).toReversed())
    await attempt("umount", ...blindly, "--lazy", path);
  for (const name of await readdir(podDirectory)) await attempt("rmdir", join(podDirectory, name));
  await rmdir(podDirectory);
}

export function nfsMounter(context: VolumeContext): VolumeMounter {
  const { directory } = context;
  const turns = new KeyedMutex();
  return {
    mount: async (request, { signal }) => ({ path: await mount(context, request, signal) }),
    interrupt: (podUid) => turns.run(podUid, () => abortRequests(join(directory, podUid))),
    unmount: (podUid) => turns.run(podUid, () => unmount(join(directory, podUid))),
    pods: () => readdir(directory),
    [Symbol.asyncDispose]: async () => undefined,
  };
}

export async function removeNfsMounts(directory: string): Promise<void> {
  await Promise.all((await readdir(directory)).map((podUid) => unmount(join(directory, podUid))));
}
