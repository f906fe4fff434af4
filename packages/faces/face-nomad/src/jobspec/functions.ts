import { createHash, randomUUID } from "node:crypto";
import { globSync, readFileSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, resolve } from "node:path";
import type { PlainValue } from "@revoada/fabric";
import { maxDocumentBytes } from "@revoada/format/internal";
import { asString, hclFunction, type HclFunction, HclValueError } from "@revoada/format/internal/hcl";

/** RFC 9562, section 6.6. */
const uuidNamespaces = new Map([
  ["dns", "6ba7b810-9dad-11d1-80b4-00c04fd430c8"],
  ["url", "6ba7b811-9dad-11d1-80b4-00c04fd430c8"],
  ["oid", "6ba7b812-9dad-11d1-80b4-00c04fd430c8"],
  ["x500", "6ba7b814-9dad-11d1-80b4-00c04fd430c8"],
]);

/** The functions that job files have beyond the standard ones. Without a `directory`, file access is disabled. */
export function jobFunctions(directory: string | undefined): Readonly<Record<string, HclFunction>> {
  const files = Object.entries(fileFunctions(directory ?? "")).map(
    ([name, call]) =>
      [name, directory === undefined ? failing("filesystem function disabled") : withFileErrors(call)] as const,
  );
  const unsupported = failing("this function is not supported, pass its result as a variable");
  return {
    ...Object.fromEntries(files),
    md5: digest("md5"),
    sha1: digest("sha1"),
    sha256: digest("sha256"),
    sha512: digest("sha512"),
    uuidv4: hclFunction(() => randomUUID()),
    uuidv5: hclFunction((namespace, name) => uuidV5(asString(namespace), asString(name))),
    bcrypt: unsupported,
    rsadecrypt: unsupported,
  };
}

type FileFunction = (...args: string[]) => PlainValue;

function fileFunctions(directory: string): Readonly<Record<string, FileFunction>> {
  const expand = (path: string): string => path.replace(/^~(?=\/|$)/, () => homedir());
  const locate = (...paths: string[]): string => resolve(directory, ...paths.map(expand));
  const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;
  const read = (path: string): Buffer => {
    if (!isFile(path)) throw new HclValueError(`no file exists at ${path}`);
    if (statSync(path).size > maxDocumentBytes)
      throw new HclValueError(`${path} is larger than ${maxDocumentBytes} bytes`);
    return readFileSync(path);
  };
  return {
    abspath: (path) => resolve(path),
    basename: (path) => basename(path),
    dirname,
    file: (path) => new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(read(locate(path))),
    filebase64: (path) => read(locate(path)).toString("base64"),
    fileexists: (path) => isFile(locate(path)),
    fileset: (path, pattern) =>
      globSync(pattern, { cwd: locate(path) })
        .filter((name) => isFile(locate(path, name)))
        .sort(),
    pathexpand: expand,
  };
}

function withFileErrors(access: FileFunction): HclFunction {
  const call = (args: readonly PlainValue[]): PlainValue => {
    try {
      return access(...args.map(asString));
    } catch (error) {
      throw new HclValueError((error as Error).message);
    }
  };
  return { minArguments: access.length, maxArguments: access.length, call };
}

function failing(reason: string): HclFunction {
  const call = (): never => {
    throw new HclValueError(reason);
  };
  return { minArguments: 0, maxArguments: Infinity, call };
}

function digest(algorithm: string): HclFunction {
  return hclFunction((text) => createHash(algorithm).update(asString(text)).digest("hex"));
}

function uuidV5(namespace: string, name: string): string {
  const hex = (uuidNamespaces.get(namespace) ?? namespace).replaceAll("-", "");
  if (!/^[\da-f]{32}$/i.test(hex)) throw new HclValueError("the namespace must be dns, url, oid, x500 or a UUID");
  const hash = createHash("sha1").update(hex, "hex").update(name).digest();
  hash[6] = (hash.readUInt8(6) & 0x0f) | 0x50;
  hash[8] = (hash.readUInt8(8) & 0x3f) | 0x80;
  return hash.toString("hex", 0, 16).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
