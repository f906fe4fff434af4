/** Docker Compose resolves a project for us. It needs no Docker daemon for that. */
import { existsSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { FabricError } from "@revoada/fabric";
import { unlessCode } from "@revoada/utils";
import { runProgram } from "@revoada/utils/node";
import { parse as parseYaml } from "yaml";
import type { ComposeProject } from "../../types.ts";
import { type Caller, warn } from "../api/caller.ts";
import { configOf, type ServiceConfig } from "./config.ts";
import { defaultNameOf, nameBeforeRename } from "./marks.ts";

const candidates = [["docker", "compose"], ["docker-compose"]];
const oldestMinor = 20;
const timeoutMs = 120_000;
const defaultFiles = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
const howToInstall =
  "Install the package docker-compose (Debian 13) or docker-compose-v2 (Ubuntu), or save the program from " +
  "https://github.com/docker/compose/releases as /usr/local/bin/docker-compose. Docker itself is not needed";

const newerKeys = /additional propert.*\b(jobs|umask|use_service_name_alias)\b/i;
const howToUpdate = "This key needs Docker Compose 5.8 or later, from https://github.com/docker/compose/releases";

type Variables = Caller["environment"];

/** Compose's own flags, which say what the project is. */
export interface ProjectSource {
  /** `-` stands for `input`. */
  readonly files?: readonly string[] | undefined;
  readonly input?: Uint8Array | undefined;
  readonly name?: string | undefined;
  readonly directory?: string | undefined;
  readonly envFiles?: readonly string[] | undefined;
  readonly profiles?: readonly string[] | undefined;
}

function flagsOf(name: string, values: string | readonly string[] = []): readonly string[] {
  return [values].flat().map((value) => `--${name}=${value}`);
}

async function findCompose(caller: Caller): Promise<readonly string[]> {
  let problem = "which is not installed";
  for (const words of candidates) {
    const result = await runProgram([...words, "version", "--short"], caller, { timeoutMs });
    if (result?.isSuccess !== true) continue;
    const [version, major, minor] = /(\d+)\.(\d+)\S*/.exec(result.stdout) ?? [];
    // Some builds call themselves "dev".
    if (version === undefined || Number(major) > 2 || (major === "2" && Number(minor) >= oldestMinor)) return words;
    problem = `but ${words.join(" ")} is ${version}`;
  }
  const message = `reading a project needs Docker Compose 2.${oldestMinor} or later, ${problem}`;
  throw new FabricError("COMPOSE_PROGRAM_MISSING", `${message}. ${howToInstall}`);
}

/** Compose looks for its file in the parent directories too. */
function nearestProject(directory: string): string | undefined {
  if (defaultFiles.some((name) => existsSync(join(directory, name)))) return directory;
  return directory === dirname(directory) ? undefined : nearestProject(dirname(directory));
}

/** Without a terminal, Compose writes `time="…" level=warning msg="…"`. */
function messagesIn(stderr: string): readonly string[] {
  return stderr
    .split("\n")
    .filter(Boolean)
    .map((line) => /^time=.* msg="(.*)"/.exec(line)?.[1]?.replaceAll(/\\(.)/g, "$1") ?? line);
}

/** Runs `compose config` with the user's flags. Its methods reject with `COMPOSE_INVALID`. */
export class ComposeProgram {
  readonly #caller: Caller;
  readonly #words: readonly string[];
  readonly #shownWarnings = new Set<string>();
  #source: ProjectSource;
  #located: Promise<string> | undefined;
  #jobs: Promise<ReadonlyMap<string, ServiceConfig>> | undefined;
  /** Whether a flag or the environment gives the project its name. */
  readonly isNamed: boolean;

  private constructor(caller: Caller, source: ProjectSource, words: readonly string[]) {
    this.#caller = caller;
    this.#source = source;
    this.#words = words;
    this.isNamed = Boolean(source.name ?? caller.environment["COMPOSE_PROJECT_NAME"]);
  }

  /** Rejects with `COMPOSE_PROGRAM_MISSING`. */
  static async find(caller: Caller, source: ProjectSource = {}): Promise<ComposeProgram> {
    return new ComposeProgram(caller, source, await findCompose(caller));
  }

  /** The project without its outline and warnings. */
  async summary(): Promise<ComposeProject> {
    const directory = await this.#locate();
    return { config: JSON.parse(await this.#run(["config", "--format", "json"])), directory };
  }

  /** With `services`, the project has these, whatever their profiles. They may be jobs. */
  async project(services: readonly string[] = []): Promise<ComposeProject> {
    const directory = await this.#locate();
    const { profiles, names } = await this.#selectionOf(services);
    const json = await this.#run([...profiles, "config", "--format", "json", "--", ...names], true);
    const flags = ["--no-path-resolution", ...(await this.#ifKnown("--no-env-resolution"))];
    const yaml = await this.#run([...profiles, "config", ...flags, "--", ...names]);
    return { config: JSON.parse(json), outline: parseYaml(yaml), directory };
  }

  /** The services and jobs of all profiles. */
  async allServices(): Promise<readonly string[]> {
    const [services, jobs] = await Promise.all([this.#run(["--profile=*", "config", "--services"]), this.#allJobs()]);
    return [...services.split("\n").filter(Boolean), ...jobs.keys()];
  }

  /** The values of variables, also from `.env`. Compose fills them into a project of ours, because `config --environment` garbles line breaks. */
  async variables(names: readonly string[], directory: string): Promise<Variables> {
    if (names.length === 0) return {};
    const marked = names.map((name) => [name, `\${${name}+=}\${${name}-}`]);
    const project = { services: { probe: { image: "none", environment: Object.fromEntries(marked) } } };
    const flags = [
      "--file=-",
      "--project-name=probe",
      `--project-directory=${directory}`,
      ...flagsOf("env-file", this.#source.envFiles),
    ];
    const json = await this.#exec([...flags, "config", "--format", "json"], JSON.stringify(project));
    const found = Object.entries<string>((JSON.parse(json) as typeof project).services.probe.environment);
    // Compose doubles each dollar sign that it prints.
    return Object.fromEntries(
      found.map(([name, text]) => [name, text ? text.slice(1).replaceAll("$$", "$") : undefined]),
    );
  }

  /** Compose has no list of them. Without interpolation, it prints the model even if another profile lacks its files. */
  #allJobs(): Promise<ReadonlyMap<string, ServiceConfig>> {
    const words = ["--profile=*", "config", "--format", "json"];
    this.#jobs ??= this.#run(words)
      .catch(unlessCode("COMPOSE_INVALID"))
      .then((json) => json ?? this.#run([...words, "--no-interpolate"]))
      .catch(unlessCode("COMPOSE_INVALID"))
      .then((json = "{}") => new Map(Object.entries(configOf({ config: JSON.parse(json) }).jobs ?? {})));
    return this.#jobs;
  }

  /** `config` selects only services by name. It prints the jobs of the enabled profiles, without the services that they need. */
  async #selectionOf(wanted: readonly string[]): Promise<Record<"profiles" | "names", readonly string[]>> {
    if (wanted.length === 0) return { profiles: [], names: [] };
    const jobs = await this.#allJobs();
    const all = new Set(wanted);
    for (const name of all) {
      const waits = Object.entries(jobs.get(name)?.depends_on ?? {});
      for (const [other, { required }] of waits) if (required !== false) all.add(other);
    }
    const profiles = [...all].flatMap((name) => jobs.get(name)?.profiles ?? []);
    return { profiles: flagsOf("profile", profiles), names: [...all].filter((name) => !jobs.has(name)) };
  }

  #locate(): Promise<string> {
    this.#located ??= this.#directory().then(async (directory) => {
      await this.#keepName(directory);
      return directory;
    });
    return this.#located;
  }

  /** A project that is named after its directory keeps its name, and so its data, when that is renamed. */
  async #keepName(directory: string): Promise<void> {
    const earlier = this.isNamed ? undefined : await nameBeforeRename(directory);
    if (earlier === undefined) return;
    const { name } = JSON.parse(await this.#run(["config", "--format", "json"])) as { readonly name: string };
    if (name === defaultNameOf(directory)) this.#source = { ...this.#source, name: earlier };
  }

  async #directory(): Promise<string> {
    const { workingDirectory } = this.#caller;
    const given = this.#source.directory;
    if (given !== undefined) return resolve(workingDirectory, given);
    const files = this.#source.files?.length ? this.#source.files : await this.#filesOfVariables();
    if (files.length === 0) return nearestProject(workingDirectory) ?? workingDirectory;
    return resolve(workingDirectory, dirname(files.find((file) => file !== "-") ?? "."));
  }

  async #filesOfVariables(): Promise<readonly string[]> {
    const { COMPOSE_FILE: list = "", COMPOSE_PATH_SEPARATOR: separator } = await this.variables(
      ["COMPOSE_FILE", "COMPOSE_PATH_SEPARATOR"],
      this.#caller.workingDirectory,
    );
    return list.split(separator || delimiter).filter(Boolean);
  }

  async #ifKnown(flag: string): Promise<readonly string[]> {
    return (await this.#run(["config", "--help"])).includes(flag) ? [flag] : [];
  }

  #run(words: readonly string[], showsWarnings = false): Promise<string> {
    const { files, input, name, directory, envFiles, profiles } = this.#source;
    const flags = [
      ...flagsOf("file", files),
      ...flagsOf("project-name", name),
      ...flagsOf("project-directory", directory),
      ...flagsOf("env-file", envFiles),
      ...flagsOf("profile", profiles),
    ];
    return this.#exec([...flags, ...words], input, showsWarnings);
  }

  async #exec(
    words: readonly string[],
    input: Uint8Array | string | undefined,
    showsWarnings = false,
  ): Promise<string> {
    const caller = this.#caller;
    const variables = { PWD: caller.workingDirectory };
    const result = await runProgram([...this.#words, ...words], caller, { timeoutMs, input, variables });
    const messages = messagesIn(result?.stderr ?? "");
    if (result?.isSuccess !== true) {
      const isMissing = messages.some((message) => message.includes("no configuration file provided"));
      const missing = `${caller.workingDirectory} has no compose.yaml: go to the project's directory, or name its file with -f`;
      const problem = [...new Set(messages)].join("; ");
      const remedy = newerKeys.test(problem) ? `. ${howToUpdate}` : "";
      throw new FabricError("COMPOSE_INVALID", isMissing ? missing : problem + remedy);
    }
    for (const message of showsWarnings ? messages : []) {
      if (!this.#shownWarnings.has(message)) warn(caller, message);
      this.#shownWarnings.add(message);
    }
    return result.stdout;
  }
}
