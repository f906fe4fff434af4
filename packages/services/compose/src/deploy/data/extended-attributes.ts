/** Keeps extended attributes, which ACLs and file capabilities are too, when files pass through a pod. Only GNU tar does. */
import { Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { messageOf, shellWord } from "@revoada/utils";
import { ByteReader, readWholeTar, type WholeTarEntry } from "@revoada/utils/node";
import { nodeTarPath } from "@revoada/workload/internal/controller";
import type { Pod } from "@revoada/workload/objects";
import type { Failure } from "../api/errors.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { type PodScript, runScript } from "../cluster/pod-script.ts";
import { attributeFlags, hasAttributes, isKeptAttribute } from "../local/tar.ts";

const lacksGnuTar =
  "its extended attributes, ACLs or file capabilities would be lost. They need GNU tar in the image, or a volume on a node with this release";

/** Shell text that makes `tar` keep attributes in the script that follows. */
export interface GnuTar {
  readonly packing: string;
  readonly unpacking: string;
}

const findTar = `for tar in ${nodeTarPath} tar; do case $($tar --version 2>/dev/null) in *GNU*) echo $tar; break;; esac; done`;

/** Whether a container may read and write attributes that begin with `trusted.`. */
export function isTrusted({ containers }: Pod["spec"]): boolean {
  return containers.some(
    ({ securityContext: { privileged, capabilities } = {} }) =>
      privileged === true || capabilities?.add?.some((name) => /^(ALL|SYS_ADMIN)$/.test(name)),
  );
}

/** Finds GNU tar in a container. Resolves with undefined if it has only another tar. */
export async function findGnuTar(
  api: ProjectApi,
  shell: Pick<PodScript, "pod" | "prefix" | "failure">,
): Promise<GnuTar | undefined> {
  const program = (await runScript(api, { ...shell, script: findTar })).trim();
  if (program !== nodeTarPath && program !== "tar") return undefined;
  const flags = attributeFlags(isTrusted(shell.pod.spec)).map(shellWord).join(" ");
  const command = `LC_ALL=C command ${program} --numeric-owner ${flags} "$@"`;
  return {
    packing: `tar() { ${command}; }; `,
    // tar only warns of an attribute that it cannot set.
    unpacking: `tar() { said=$(${command} 2>&1) || { echo "$said" >&2; return 1; }
      case $said in *"Cannot set"*) echo "$said" >&2; return 1;; esac; }; `,
  };
}

async function* decompressed(input: AsyncIterable<Uint8Array>, failure: Failure): AsyncGenerator<Uint8Array> {
  const reader = new ByteReader(input, () => failure("the archive is incomplete"));
  try {
    const start = (await reader.peek(6)).toString("latin1");
    if (/^(BZh\d1A|\u00fd7zXZ|\(\u00b5\/\u00fd)/.test(start))
      throw failure("decompress the archive first, or use gzip");
    yield* start.startsWith("\u001f\u008b") ? Readable.from(reader.stream()).compose(createGunzip()) : reader.stream();
  } catch (error) {
    throw error instanceof Error && "errno" in error && !("syscall" in error) ? failure(messageOf(error)) : error;
  } finally {
    reader.close();
  }
}

function lossOf(
  { path, attributes = new Map<string, Uint8Array>() }: WholeTarEntry,
  hasGnuTar: boolean,
): string | undefined {
  // As text, an ACL has the names of users, which mean other numbers in the container.
  const isTextOnly = ["access", "default"].some((kind) => {
    const text = Buffer.from(attributes.get(`acl.${kind}`) ?? []).toString();
    // Without a mask, an ACL of access only repeats the mode.
    return (kind === "access" ? text.includes("mask") : text !== "") && !attributes.has(`system.posix_acl_${kind}`);
  });
  if (isTextOnly) return `${path} has an ACL as text. Pack it with --xattrs instead of --acls`;
  return !hasGnuTar && attributes.keys().some(isKeptAttribute) ? `${path}: ${lacksGnuTar}` : undefined;
}

/** An archive of the user's, without gzip. Throws at the first entry whose attributes the container's tar would drop. */
export async function* checkedArchive(
  input: AsyncIterable<Uint8Array>,
  tar: GnuTar | undefined,
  failure: Failure,
): AsyncGenerator<Uint8Array> {
  const passed: Uint8Array[] = [];
  const tapped = async function* (): AsyncGenerator<Uint8Array> {
    for await (const bytes of decompressed(input, failure)) {
      passed.push(bytes);
      yield bytes;
    }
  };
  const unreadable = new Error("the archive cannot be followed");
  const reader = new ByteReader(tapped(), () => unreadable);
  try {
    try {
      for await (const entry of readWholeTar(reader, () => unreadable)) {
        const loss = lossOf(entry, tar !== undefined);
        if (loss !== undefined) throw failure(loss);
        if (entry.type === "file") for await (const _part of entry.body) yield* passed.splice(0);
        else yield* passed.splice(0);
      }
    } catch (error) {
      // The container's tar knows more formats, and says what is wrong with a damaged archive.
      if (error !== unreadable) throw error;
    }
    for await (const _part of reader.stream()) yield* passed.splice(0);
    yield* passed;
  } finally {
    reader.close();
  }
}

/** How a local path is sent. */
export interface Sending {
  /** Stands before the script that unpacks it. */
  readonly unpacking: string;
  readonly withAttributes: boolean;
}

/** Rejects if the path has attributes that the container would drop. */
export async function prepareSending(
  api: ProjectApi,
  shell: Pick<PodScript, "pod" | "prefix" | "failure">,
  path: string,
): Promise<Sending> {
  if (!(await hasAttributes(api.caller, path, isTrusted(shell.pod.spec))))
    return { unpacking: "", withAttributes: false };
  const tar = await findGnuTar(api, shell);
  if (tar === undefined) throw shell.failure(lacksGnuTar);
  return { unpacking: tar.unpacking, withAttributes: true };
}
