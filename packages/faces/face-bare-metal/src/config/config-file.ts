import { globSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { decodeText } from "@revoada/format/internal";
import { maxGroupSize, parseGroup, type ProcessGroup } from "../objects.ts";
import { expand, inSection, OptionError, type Options, parseIni, type Section } from "./ini.ts";
import { hostPlaceholder, option, processConfig } from "./process-config.ts";
import { environment, formatEnvironment, integer, list, processName } from "./values.ts";

/** The values of `%(ENV_X)s`. */
export type Environment = Readonly<Record<string, string | undefined>>;

export function readText(path: string): string {
  return decodeText(readFileSync(path), path);
}

/** The process groups of a supervisord configuration and the files that it includes. Throws `FORMAT_INVALID`. */
export function groupsOfConfig(path: string, text: string, env: Environment): ProcessGroup[] {
  return new ConfigReader(path, text, env).groups();
}

/** Describes the sections, and the options of groups, that neither supervisord nor this face knows. */
export function unknownPartsOfConfig(path: string, text: string, env: Environment): string[] {
  return [...new ConfigReader(path, text, env).unknownParts()];
}

const knownSections =
  /^(?:DEFAULT|supervisord|supervisorctl|include|(?:unix|inet)_http_server|(?:program|group|eventlistener|fcgi-program|rpcinterface|ctlplugin):.*)$/;

/** `numprocs`, groups, `[DEFAULT]` and `[include]` each repeat options. This bounds what one configuration expands to. */
const maxExpandedLength = 16 * 1024 * 1024;
/** What a process or a file counts beyond its text. */
const overheadLength = 1_024;

class ConfigReader {
  readonly #sections = new Map<string, Section & { readonly options: Record<string, string> }>();
  #expandedLength = 0;
  readonly #env: Environment;
  /** Options of `[supervisord]` that its child processes inherit. */
  readonly #inherited: Options;

  constructor(path: string, text: string, env: Environment) {
    this.#env = env;
    this.#add(parseIni(path, text));
    const patterns = this.#read("include", ["files"])["files"]?.split(/\s+/) ?? [];
    for (const pattern of new Set(patterns)) {
      for (const included of globSync(resolve(dirname(path), pattern)).sort()) {
        const content = readText(included);
        inSection(this.#sections.get("include") as Section, () => this.#charge({ content }));
        this.#add(parseIni(included, content));
      }
    }
    this.#inherited = this.#read("supervisord", ["environment", "user", "umask", "directory"]);
  }

  groups(): ProcessGroup[] {
    const grouped = new Set([...this.#sections.keys()].flatMap((header) => this.#members(header)));
    const groups = new Map<string, ProcessGroup>();
    for (const section of this.#sections.values()) {
      if (grouped.has(section.header) || !/^(?:program|group|eventlistener|fcgi-program):/.test(section.header))
        continue;
      inSection(section, () => {
        const group = this.#group(section);
        if (groups.has(group.name)) throw new OptionError(`the name ${group.name} is already in use`);
        groups.set(group.name, group);
      });
    }
    return [...groups.values()].sort((a, b) => a.priority - b.priority || (a.name < b.name ? -1 : 1));
  }

  *unknownParts(): Generator<string> {
    for (const { header, options } of this.#sections.values()) {
      if (!knownSections.test(header)) yield `unknown section [${header}]`;
      for (const key of header.startsWith("group:") ? Object.keys(options) : [])
        if (key !== "programs" && key !== "priority") yield `[${header}]: unknown option ${key}`;
    }
  }

  /** A repeated section adds to the earlier one. */
  #add(sections: readonly Section[]): void {
    for (const section of sections) {
      const options = Object.assign(this.#sections.get(section.header)?.options ?? {}, section.options);
      this.#sections.set(section.header, { ...section, options });
    }
  }

  #charge(options: Options, overhead = overheadLength): void {
    this.#expandedLength += Object.entries(options).reduce(
      (sum, [key, { length }]) => sum + key.length + length + 32,
      overhead,
    );
    if (this.#expandedLength > maxExpandedLength)
      throw new OptionError(`the configuration expands beyond ${maxExpandedLength} characters`);
  }

  #expandAll(options: Options, variables: ReadonlyMap<string, string>): Options {
    return Object.fromEntries(
      Object.keys(options).map((key) => {
        const value = option(options, key, (text) => expand(text, variables));
        this.#charge({ [key]: value }, 0);
        return [key, value];
      }),
    );
  }

  #variables({ path }: Section, own: Options = {}, env: Environment = {}): ReadonlyMap<string, string> {
    const fromEnv = Object.entries({ ...this.#env, ...env }).map(([key, value = ""]) => [`ENV_${key}`, value] as const);
    return new Map([
      ...fromEnv,
      ...Object.entries({ here: resolve(dirname(path)), host_node_name: hostPlaceholder, ...own }),
    ]);
  }

  #read(header: string, keys: readonly string[]): Options {
    const section = this.#sections.get(header);
    if (section === undefined) return {};
    const entries = Object.entries(section.options).filter(([key]) => keys.includes(key));
    return inSection(section, () => this.#expandAll(Object.fromEntries(entries), this.#variables(section)));
  }

  #members(header: string): string[] {
    return header.startsWith("group:")
      ? list(this.#read(header, ["programs"])["programs"] ?? "").map((name) => `program:${name}`)
      : [];
  }

  #group({ header }: Section): ProcessGroup {
    if (header.startsWith("fcgi-program:")) throw new OptionError("FastCGI sockets are not supported: use [program:x]");
    const name = nameOf(header);
    const priority = option(this.#read(header, ["priority"]), "priority", integer(), isListener(header) ? "-1" : "999");
    const members = header.startsWith("group:") ? this.#members(header) : [header];
    if (members.length === 0) throw new OptionError('a group requires a "programs" line');
    const processes = members.flatMap((member) => {
      const section = this.#sections.get(member);
      if (section === undefined) throw new OptionError(`[${member}] is not in this file or in one that it includes`);
      return inSection(section, () => this.#processes(section, name));
    });
    return parseGroup({ name, priority, processes });
  }

  #processes(section: Section, group: string): Options[] {
    const {
      numprocs = "1",
      numprocs_start = "0",
      events = "",
      ...options
    } = { ...this.#sections.get("DEFAULT")?.options, ...section.options };
    const counts = this.#expandAll({ numprocs, numprocs_start }, this.#variables(section));
    const count = option(counts, "numprocs", integer(0, maxGroupSize));
    const first = option(counts, "numprocs_start", integer());
    const template: Options = {
      process_name: "%(program_name)s",
      ...options,
      ...(isListener(section.header) ? { events } : {}),
    };
    this.#charge({ ...this.#inherited, ...template });
    if (template["events"] === "") throw new OptionError('an event listener requires an "events" line');
    if (count > 1 && !template["process_name"]?.includes("%(process_num)"))
      throw new OptionError("process_name must contain %(process_num) when numprocs is more than 1");
    const shared = option(this.#inherited, "environment", environment);
    return Array.from({ length: count }, (_, index) => {
      const names = {
        program_name: nameOf(section.header),
        group_name: group,
        process_num: String(first + index),
        numprocs: String(count),
      };
      const own = option(template, "environment", (text) =>
        environment(expand(text, this.#variables(section, names, shared))),
      );
      const env = { ...shared, ...own };
      const expanded = {
        ...this.#inherited,
        ...this.#expandAll(template, this.#variables(section, names, env)),
        environment: formatEnvironment(env),
      };
      this.#charge({ ...this.#inherited, environment: expanded.environment });
      processConfig(expanded);
      return expanded;
    });
  }
}

function nameOf(header: string): string {
  return processName(header.slice(header.indexOf(":") + 1).trim());
}

function isListener(header: string): boolean {
  return header.startsWith("eventlistener:");
}
