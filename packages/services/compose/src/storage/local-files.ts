import type { Context } from "../context.ts";
import { shippingLimits } from "../limits.ts";
import type { LocalFile, LocalPath } from "../types.ts";

export function localAt({ options, report }: Context, path: string): LocalPath {
  const local = options.files?.get(path);
  if (local === undefined) report.refuse(path, "the caller has not looked at this path");
  return local ?? { type: "missing" };
}

/** By relative path, which is empty for a single file. */
export function filesOf(local: LocalPath): ReadonlyMap<string, LocalFile> {
  if (local.type === "directory") return local.files;
  return new Map(local.type === "file" ? [["", local]] : []);
}

/** Repositories keep an empty directory by a placeholder, which is no data. */
export const isPlaceholder = (name: string): boolean => /^\.(gitkeep|gitignore|keep|DS_Store)$/.test(name);

export function hasContent(local: LocalPath): boolean {
  if (local.type !== "directory") return local.type !== "missing";
  return [...local.files.keys()].some((name) => !isPlaceholder(name));
}

export function whyNotShipped(local: LocalPath): string | undefined {
  if (local.type === "unread") return local.reason;
  const { fileBytes, totalBytes, files } = shippingLimits;
  const sizes = Array.from(filesOf(local).values(), ({ content }) => content.length);
  if (sizes.length > files) return `it has more than ${files} files`;
  if (sizes.some((size) => size > fileBytes)) return `a file is larger than ${fileBytes / 1024} KiB`;
  const isTooLarge = sizes.reduce((sum, size) => sum + size, 0) > totalBytes;
  return isTooLarge ? `it is larger than ${totalBytes / 2 ** 20} MiB` : undefined;
}
