/** The node's two sockets in kubelet's directory, which it may have to leave to a kubelet or to another node. */
import { once } from "node:events";
import { existsSync } from "node:fs";
import { link, lstat, mkdir, readdir, readFile, rm, rmdir, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { ignore, messageOf, unlessMissing } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { DeviceError } from "./core/errors.ts";
import { withFixedHeaders } from "./fixed-headers.ts";
import { type Handlers, serveGrpc } from "./grpc-server.ts";
import { pathOf } from "./protocol.ts";

/** In the root: the directory of the node that has the sockets. */
const ownerFile = "revoada-device-owner";
/** In that directory: the root. */
const rootFile = "root";
const kubeletFiles = ["cpu_manager_state", "device-plugins/kubelet_internal_checkpoint"];
/** `sun_path` without its final zero. */
const maxSocketPathBytes = 107;

export const pluginDirectoryOf = (root: string): string => join(root, "device-plugins");
export const registrationSocketOf = (root: string): string => join(pluginDirectoryOf(root), "kubelet.sock");
export const resourcesSocketOf = (root: string): string => join(root, "pod-resources", "kubelet.sock");

const socketsOf = (root: string): readonly string[] => [registrationSocketOf(root), resourcesSocketOf(root)];
const textOf = async (file: string): Promise<string> => (await readFile(file, "utf8").catch(unlessMissing)) ?? "";

interface Place {
  readonly root: string;
  /** The allocator's own. */
  readonly directory: string;
}

async function isListening(path: string): Promise<boolean> {
  const socket = connect(path);
  try {
    await once(socket, "connect");
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

async function claim({ root, directory }: Place): Promise<void> {
  if (Buffer.byteLength(registrationSocketOf(root)) > maxSocketPathBytes)
    throw new Error("the path is too long for a socket");
  const found = kubeletFiles.find((name) => existsSync(join(root, name)));
  if (found !== undefined) throw new Error(`it has a kubelet's ${found}; delete that if the kubelet is gone for good`);
  const file = join(root, ownerFile);
  const owner = await textOf(file);
  if (owner !== directory && existsSync(owner)) throw new Error(`the node with the directory ${owner} uses it`);
  for (const socket of socketsOf(root))
    if (await isListening(socket)) throw new Error(`another program listens on ${socket}`);
  for (const socket of socketsOf(root)) await mkdir(dirname(socket), { recursive: true, mode: 0o750 });
  if ((await textOf(join(directory, rootFile))) !== root) {
    await removeDeviceSockets(directory);
    await writeDurably(join(directory, rootFile), [Buffer.from(root)], { mode: 0o600 });
  }
  if (owner === directory) return;
  await rm(file, { force: true });
  await writeFile(file, directory, { flag: "wx", flush: true });
}

/** A plugin registers again when its socket is deleted, or when that of the node is created. */
async function removeSockets(root: string): Promise<void> {
  for (const directory of socketsOf(root).map(dirname))
    for (const entry of await readdir(directory, { withFileTypes: true }))
      if (entry.isSocket()) await rm(join(directory, entry.name), { force: true });
}

/** Listens under another name first: a server that closes deletes its path, which a kubelet may have taken by then. */
async function publish(path: string, serve: (path: string) => Promise<AsyncDisposable>): Promise<AsyncDisposable> {
  const draft = join(dirname(path), ".new.sock");
  const server = await serve(draft);
  try {
    const { ino } = await lstat(draft);
    await link(draft, path);
    await rm(draft);
    return {
      async [Symbol.asyncDispose]() {
        if ((await lstat(path).catch(ignore("the socket is not ours any more")))?.ino === ino)
          await rm(path, { force: true });
        await server[Symbol.asyncDispose]();
      },
    };
  } catch (error) {
    await server[Symbol.asyncDispose]();
    throw error;
  }
}

/** Serves both sockets, unless a kubelet or another node uses the root. Rejects with `DEVICE_DIRECTORY_UNUSABLE`. */
export async function serveSockets(
  place: Place,
  handlers: { readonly registration: Handlers; readonly podResources: Handlers },
): Promise<readonly AsyncDisposable[]> {
  const { root } = place;
  const serveRegistration = (path: string): Promise<AsyncDisposable> =>
    serveGrpc(path, handlers.registration, (socket) => withFixedHeaders(socket, pathOf("Register")));
  const servers: AsyncDisposable[] = [];
  try {
    await claim(place);
    await removeSockets(root);
    servers.push(await publish(resourcesSocketOf(root), (path) => serveGrpc(path, handlers.podResources)));
    servers.push(await publish(registrationSocketOf(root), serveRegistration));
    return servers;
  } catch (error) {
    for (const server of servers) await server[Symbol.asyncDispose]();
    const { code } = error as NodeJS.ErrnoException;
    const isDenied = (code === "EACCES" || code === "EROFS") && process.getuid?.() !== 0;
    const reason = isDenied ? "the daemon is not root" : messageOf(error);
    throw new DeviceError(
      "DEVICE_DIRECTORY_UNUSABLE",
      `device plugins cannot use ${root}: ${reason} (--kubelet-dir sets another directory)`,
    );
  }
}

/** Frees the kubelet directory that the stopped allocator of `directory` has used. What others have put there stays. */
export async function removeDeviceSockets(directory: string): Promise<void> {
  const root = await textOf(join(directory, rootFile));
  if (root === "" || (await textOf(join(root, ownerFile))) !== directory) return;
  for (const socket of socketsOf(root)) {
    if (!(await isListening(socket))) await rm(socket, { force: true });
    await rmdir(dirname(socket)).catch(ignore("the directory may be in use"));
  }
  await rm(join(root, ownerFile));
}
