/** Where the pools of a node are stored. */
export interface Backing {
  ids(): Promise<readonly string[]>;
  /** Why a new pool of this size does not fit. */
  refusal(poolBytes: number): Promise<string | undefined>;
  create(id: string, poolBytes: number): Promise<void>;
  mount(id: string, target: string): Promise<void>;
  /** Enlarges a mounted pool to at least this size. */
  grow(id: string, target: string, poolBytes: number): Promise<void>;
  /** The pool must not be mounted. */
  remove(id: string): Promise<void>;
}

/** Without `noatime`, a volume that is only read would change. */
export const mountFlags = "nodev,nosuid,noatime";

const mebibyte = 2 ** 20;

/** The room that the live files of a volume must always have. */
export function headroomOf(sizeBytes: number): number {
  return 256 * mebibyte + Math.min(sizeBytes / 4, 4_096 * mebibyte);
}

/** The live files, as much again for the old blocks that snapshots hold, and room for metadata. */
export function poolBytesFor(sizeBytes: number): number {
  return (2 * Math.ceil(sizeBytes / mebibyte) + 768) * mebibyte;
}

export function lacksRoom(poolBytes: number, directory: string): string {
  return `${directory} lacks room for a pool of ${Math.ceil(poolBytes / mebibyte)} MiB`;
}
