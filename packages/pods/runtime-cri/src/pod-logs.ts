import {
  accessSync,
  chmodSync,
  constants,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  symlinkSync,
  unlinkSync,
} from "node:fs";
import { readdir, readlink, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Logger } from "@revoada/fabric";
import { unlessCode, unlessMissing } from "@revoada/utils";
import { containerLogName, type LoggedPod, podLogName } from "./core/log-names.ts";

const directoryMode = 0o750;

export interface PodLogsContext {
  /** Gets `pods` and `containers`. Without it, new pods keep their logs in their own directory. */
  readonly logRoot: string | undefined;
  readonly logger: Logger;
}

function linkTarget(path: string): string | undefined {
  return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true ? readlinkSync(path) : undefined;
}

/** A collector that is not root reads through the group, whatever the daemon's umask is. An existing directory keeps its mode. */
function makeDirectory(path: string): void {
  if (mkdirSync(path, { recursive: true, mode: directoryMode }) !== undefined) chmodSync(path, directoryMode);
}

/** The record of where a pod's logs were published, which holds whatever the settings are later. */
function recordOf(podDirectory: string): string {
  return join(podDirectory, "published-logs");
}

function linksBeside(published: string): string {
  return join(published, "..", "..", "containers");
}

async function removeLinks(published: string, matches: (target: string) => boolean): Promise<void> {
  const directory = linksBeside(published);
  for (const name of (await readdir(directory).catch(unlessMissing)) ?? []) {
    const target = (await readlink(join(directory, name)).catch(unlessCode("ENOENT", "EINVAL"))) ?? "";
    if (target.startsWith(`${published}/`) && matches(target)) await rm(join(directory, name), { force: true });
  }
}

/** Deletes what a pod has outside its directory. A failure is logged, so that it does not keep the pod. */
export async function unpublishLogs(podDirectory: string, logger: Logger): Promise<void> {
  try {
    const published = linkTarget(recordOf(podDirectory));
    if (published === undefined) return;
    await removeLinks(published, () => true);
    await rm(published, { recursive: true, force: true });
  } catch (error) {
    logger.warn("failed to delete the logs of a pod", { directory: podDirectory, error });
  }
}

/**
 * Where the logs of a pod are. The container runtime and readers use `logs` in the pod's directory, which links to `ROOT/pods/NAMESPACE_POD_UID`.
 * The files themselves must be there, because collectors mount nothing but the root.
 */
export class PodLogs {
  readonly directory: string;
  readonly #context: PodLogsContext;
  readonly #pod: LoggedPod;
  readonly #record: string;
  #hasWarned = false;

  constructor(context: PodLogsContext, pod: LoggedPod, podDirectory: string) {
    this.directory = join(podDirectory, "logs");
    this.#context = context;
    this.#pod = pod;
    this.#record = recordOf(podDirectory);
  }

  /** Makes the directory of a container, also after a reboot or an operator emptied the root. An unusable root keeps no container from running. */
  prepare(container = ""): string {
    const directory = join(this.directory, container);
    mkdirSync(dirname(this.directory), { recursive: true });
    try {
      this.#publish();
      makeDirectory(directory);
      accessSync(directory, constants.W_OK);
    } catch (error) {
      this.#warn(error);
      if (linkTarget(this.directory) !== undefined) unlinkSync(this.directory);
      makeDirectory(directory);
    }
    return directory;
  }

  /** Links the log of a run from `ROOT/containers`. */
  link(container: string, run: number, containerId: string): void {
    try {
      this.prepare(container);
      const published = linkTarget(this.#record);
      if (published === undefined) return;
      const link = join(linksBeside(published), containerLogName(this.#pod, container, containerId));
      makeDirectory(dirname(link));
      if (linkTarget(link) === undefined) symlinkSync(join(published, container, `${run}.log`), link);
    } catch (error) {
      this.#warn(error);
    }
  }

  /** Deletes the files and links of a container's runs before `firstRun`. */
  async prune(container: string, firstRun: number): Promise<void> {
    const directory = this.prepare(container);
    if (firstRun <= 0) return;
    const isOld = (path: string): boolean => Number.parseInt(basename(path), 10) < firstRun;
    for (const file of (await readdir(directory)).filter(isOld)) await rm(join(directory, file));
    const published = linkTarget(this.#record);
    if (published === undefined) return;
    await removeLinks(published, (target) => basename(dirname(target)) === container && isOld(target)).catch(
      (error: unknown) => this.#warn(error),
    );
  }

  /** Synchronous, so that no reader sees a step. It continues where a crash interrupted it. */
  #publish(): void {
    const { logRoot } = this.#context;
    const recorded = linkTarget(this.#record);
    const published = recorded ?? (logRoot && join(logRoot, "pods", podLogName(this.#pod)));
    if (published === undefined) return;
    makeDirectory(dirname(published));
    if (recorded === undefined) symlinkSync(published, this.#record);
    if (lstatSync(this.directory, { throwIfNoEntry: false })?.isDirectory() === true && !this.#move(published)) return;
    makeDirectory(published);
    if (linkTarget(this.directory) === undefined) symlinkSync(published, this.directory);
  }

  /** Open files can move only within a file system. Otherwise they stay, and the link points the other way. */
  #move(published: string): boolean {
    if (linkTarget(published) !== undefined) return false;
    try {
      // Earlier releases kept termination messages here, which everybody may write.
      for (const name of [".", ...readdirSync(this.directory)]) chmodSync(join(this.directory, name), directoryMode);
      renameSync(this.directory, published);
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EXDEV") throw error;
      symlinkSync(this.directory, published);
      return false;
    }
  }

  #warn(error: unknown): void {
    const pod = `${this.#pod.namespace}/${this.#pod.name}`;
    if (!this.#hasWarned) this.#context.logger.warn("log collectors will not find the logs of a pod", { pod, error });
    this.#hasWarned = true;
  }
}
