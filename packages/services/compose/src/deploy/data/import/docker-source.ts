/** The user's Docker as the source of a project's first data. An app that has data there never starts here without it. */
import { existsSync } from "node:fs";
import { access, constants } from "node:fs/promises";
import { resolve } from "node:path";
import { messageOf, shellWord } from "@revoada/utils";
import { isWithin } from "../../../storage/mounts.ts";
import type { ClaimedVolume, ComposeProject, DataImport, Translation } from "../../../types.ts";
import { type Caller, warn } from "../../api/caller.ts";
import { refusal } from "../../api/errors.ts";
import { configOf } from "../../local/config.ts";
import { defaultHost } from "./docker-api.ts";
import {
  composeLabel,
  type DockerContainer,
  type DockerInventory,
  type DockerVolume,
  isActive,
  isAnonymous,
  readDocker,
} from "./docker-inventory.ts";
import { hasChangedSince, hasRunSince } from "./docker-last-use.ts";
import { anonymousVolume, awaitsData, type DataSource, ignoringFlags, importInto } from "./source.ts";

/** The project in the cluster. */
export interface ClusterState {
  /** When it last got data, if it has any. */
  readonly importedMs: number | undefined;
  readonly isRunning: boolean;
  /** The volumes that an earlier project from this directory had, and a time at which it had them. */
  readonly deployed?: { readonly volumes: readonly string[]; readonly timeMs: number } | undefined;
}

/** A volume that Docker has too. */
interface Match {
  readonly volume: ClaimedVolume;
  readonly stored: DockerVolume;
}

const usualDirectoryOf = (name: string): string => `/var/lib/docker/volumes/${name}/_data`;
const namesOf = (volumes: readonly ClaimedVolume[]): string => volumes.map(({ volume }) => volume).join(", ");

class DockerSource implements DataSource {
  readonly provided: readonly string[];
  readonly #caller: Caller;
  readonly #project: ComposeProject;
  readonly #docker: DockerInventory;
  readonly #cluster: ClusterState;
  /** The containers of the project. */
  readonly #containers: readonly DockerContainer[];

  constructor(caller: Caller, project: ComposeProject, docker: DockerInventory, cluster: ClusterState) {
    const { name, volumes = {} } = configOf(project);
    this.#caller = caller;
    this.#project = project;
    this.#docker = docker;
    this.#cluster = cluster;
    this.#containers = docker.containers.filter((one) => composeLabel(one, "project") === name);
    this.provided = Object.keys(volumes).filter((key) => this.#stored(volumes[key]?.name ?? key));
  }

  async importsFor({ volumes = [], imports }: Translation): Promise<readonly DataImport[]> {
    const awaiting = volumes.filter((one) => one.kind === "named" && awaitsData(one));
    this.#checkAnswer(awaiting);
    const matches = [...this.#named(volumes), ...this.#anonymous(volumes)];
    const wanted = matches.filter(({ volume }) => awaitsData(volume));
    const binds = volumes.filter((one) => one.kind === "bind" && imports.some(({ volume }) => volume === one.volume));
    this.#checkStopped(wanted, binds);
    for (const match of wanted) await this.#checkReadable(match);
    await this.#checkOld(wanted);
    await this.#checkNewer(matches, volumes);
    for (const { volume, stored } of matches)
      if (volume.isNew && volume.subPath === "" && !volume.startsEmpty)
        warn(
          this.#caller,
          `${volume.volume} is your claim ${volume.claim}, so Docker's ${stored.Name} is not imported`,
        );
    if (awaiting.length > 0 && matches.length === 0) this.#warnOfOtherName();
    const ofDocker = wanted.map(({ volume, stored }) => ({
      ...importInto(volume, stored.Mountpoint),
      origin: `Docker's volume ${stored.Name}`,
    }));
    return [...imports, ...ofDocker];
  }

  #stored(name: string | undefined): DockerVolume | undefined {
    return this.#docker.volumes.find(({ Name }) => Name === name);
  }

  *#named(volumes: readonly ClaimedVolume[]): Generator<Match> {
    for (const volume of volumes) {
      const stored = this.#stored(volume.dockerName);
      if (stored !== undefined) yield { volume, stored };
    }
  }

  *#anonymous(volumes: readonly ClaimedVolume[]): Generator<Match> {
    const lasting = this.#containers.filter((one) => composeLabel(one, "oneoff") !== "True");
    for (const [service = "", [newest]] of Map.groupBy(lasting, (one) => composeLabel(one, "service")))
      for (const { Name: name, Destination: target } of newest?.Mounts ?? []) {
        const stored = isAnonymous(name) ? this.#stored(name) : undefined;
        const volume = stored && anonymousVolume(volumes, service + target);
        if (stored !== undefined && volume !== undefined) yield { volume, stored };
      }
  }

  /** A Docker that does not answer may still have the data. */
  #checkAnswer(awaiting: readonly ClaimedVolume[]): void {
    const { host, failure } = this.#docker;
    if (failure === undefined || awaiting.length === 0) return;
    const doubt = `Docker may have data for ${namesOf(awaiting)}, and cannot be asked: ${failure.why}`;
    const without = `To start without it, add: ${ignoringFlags(awaiting)}`;
    if (!failure.isAbsent) throw refusal(`${doubt}. Run this as a user who can, such as with sudo -E. ${without}`);
    if (host !== defaultHost) return warn(this.#caller, doubt);
    const left = awaiting.filter(({ dockerName = "" }) => existsSync(usualDirectoryOf(dockerName)));
    const flags = left.map(
      ({ volume, dockerName = "" }) => `--volume ${shellWord(volume)}:from=${shellWord(usualDirectoryOf(dockerName))}`,
    );
    if (left.length > 0)
      throw refusal(`Docker has ${namesOf(left)}, and does not run. Start it, or add: ${flags.join(" ")}. ${without}`);
  }

  #usersOf({ Name: name }: DockerVolume): readonly DockerContainer[] {
    return this.#docker.containers.filter(({ Mounts }) => Mounts?.some(({ Name }) => Name === name));
  }

  /** Returns the project's containers that mount the directory of this volume. */
  #bindersOf({ volume }: ClaimedVolume): readonly DockerContainer[] {
    const path = resolve(this.#project.directory, volume);
    return this.#containers.filter(({ Mounts }) => Mounts?.some(({ Source }) => isWithin(Source, path)));
  }

  #checkStopped(wanted: readonly Match[], binds: readonly ClaimedVolume[]): void {
    const needed = [...wanted.map(({ volume }) => volume), ...binds.filter((one) => this.#bindersOf(one).length > 0)];
    const users = new Set([...this.#containers, ...wanted.flatMap(({ stored }) => this.#usersOf(stored))]);
    const names = [...users].filter(isActive).map(({ Names: [name = ""] }) => name.replace(/^\//, ""));
    if (needed.length === 0 || names.length === 0) return;
    const remedy = `To import it, first run: docker stop ${names.join(" ")}. To start without it, add: ${ignoringFlags(needed)}`;
    throw refusal(`Docker has data for ${namesOf(needed)}, and still runs the app. ${remedy}`);
  }

  async #checkReadable({ volume, stored }: Match): Promise<void> {
    const { Name: name, Driver: driver, Options: options, Mountpoint: path } = stored;
    // The directory of such a volume is empty while no container runs.
    const isMounted = driver !== "local" || Object.keys(options ?? {}).length > 0;
    const why =
      this.#docker.obstacle ??
      (isMounted ? "it has a driver or options" : await access(path, constants.R_OK).then(() => undefined, messageOf));
    if (why === undefined) return;
    const asRoot = why.startsWith("EACCES") ? "Run this with sudo -E, or pack" : "Pack";
    const pack = `docker run --rm -v ${name}:/volume:ro debian tar --xattrs -cf - -C /volume . >${name}.tar`;
    const flag =
      volume.kind === "image" ? `add ${volume.volume.replace(/^[^/]*/, "")} to the service's volumes, and add` : "add";
    const remedy = `${asRoot} it with: ${pack}, and ${flag}: --volume ${shellWord(volume.volume)}:from=${shellWord(name)}.tar`;
    throw refusal(
      `cannot read Docker's volume ${name}: ${why}. ${remedy}. To start without it, add: ${ignoringFlags([volume])}`,
    );
  }

  async #isUsedSince({ stored }: Match, timeMs: number): Promise<boolean> {
    for (const container of this.#usersOf(stored))
      if (await hasRunSince(this.#caller, this.#docker, container, timeMs)) return true;
    return hasChangedSince(this.#docker, stored, timeMs);
  }

  /** After `down --volumes`, Docker may still have the data of the day of the move. */
  async #checkOld(wanted: readonly Match[]): Promise<void> {
    const { volumes = [], timeMs = 0 } = this.#cluster.deployed ?? {};
    const repeated = wanted.filter(({ volume }) => volumes.includes(volume.volume));
    for (const match of repeated) if (await this.#isUsedSince(match, timeMs)) return;
    if (repeated.length === 0) return;
    const all = wanted.map(({ volume }) => volume);
    const remedy = `To import it all the same, add --fresh. To start without it, add: ${ignoringFlags(all)}`;
    throw refusal(`Docker has an old copy of ${namesOf(all)}, from before the app ran in a cluster. ${remedy}`);
  }

  /** An app that has gone back to Docker must not return to the data that it had before. */
  async #checkNewer(matches: readonly Match[], volumes: readonly ClaimedVolume[]): Promise<void> {
    const { importedMs, isRunning } = this.#cluster;
    if (importedMs === undefined) return;
    const isKept = ({ isNew, startsEmpty }: ClaimedVolume): boolean => !isNew && !startsEmpty;
    const ran = new Set<DockerContainer>();
    for (const container of this.#containers)
      if (await hasRunSince(this.#caller, this.#docker, container, importedMs)) ran.add(container);
    const hasRun = (container: DockerContainer): boolean => ran.has(container);
    const newer = volumes.filter((one) => one.kind === "bind" && isKept(one) && this.#bindersOf(one).some(hasRun));
    for (const match of matches.filter(({ volume }) => isKept(volume)))
      if (await this.#isUsedSince(match, importedMs)) newer.push(match.volume);
    if (newer.length === 0) return;
    const finding = `Docker has used ${namesOf(newer)} since the cluster got its own data, which an import never replaces`;
    const remedy = `To take Docker's, first delete the cluster's with: revoada compose down --purge. To keep the cluster's, add: ${ignoringFlags(newer)}`;
    if (!isRunning) throw refusal(`${finding}. ${remedy}`);
    warn(this.#caller, `${finding}. ${remedy}`);
  }

  #warnOfOtherName(): void {
    const { directory } = this.#project;
    const other = this.#docker.containers.find(
      (one) => composeLabel(one, "project.working_dir") === directory && !this.#containers.includes(one),
    );
    if (other !== undefined)
      warn(
        this.#caller,
        `Docker knows this directory as the project ${composeLabel(other, "project")}, whose volumes are not imported. To use them, give that name with -p`,
      );
  }
}

/** Is quick and silent if there is no Docker. */
export async function openDocker(caller: Caller, project: ComposeProject, cluster: ClusterState): Promise<DataSource> {
  return new DockerSource(caller, project, await readDocker(caller), cluster);
}
