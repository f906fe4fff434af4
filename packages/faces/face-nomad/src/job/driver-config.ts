import { blocks, type Decoder, type Fields, flag, integer, list, map, struct, text, textOr } from "../decode.ts";
import type { Task } from "./types.ts";

/** A path relative to the task's directory that a container sees at `target`. */
interface BindMount {
  readonly type: string;
  readonly source: string;
  readonly target: string;
  readonly readonly: boolean;
}

/** The `config` block of a task. */
export interface DriverConfig {
  readonly image: string;
  readonly entrypoint: readonly string[];
  readonly command: string;
  readonly args: readonly string[];
  readonly work_dir: string;
  readonly network_mode: string;
  readonly hostname: string;
  readonly dns_servers: readonly string[];
  readonly extra_hosts: readonly string[];
  readonly pids_limit: number;
  readonly cpu_hard_limit: boolean;
  readonly force_pull: boolean;
  readonly tty: boolean;
  readonly readonly_rootfs: boolean;
  readonly cap_add: readonly string[];
  readonly cap_drop: readonly string[];
  readonly auth: readonly { readonly username: string; readonly password: string; readonly server_address: string }[];
  readonly port_map: readonly Fields<number>[];
  readonly mounts: readonly BindMount[];
}

const processOptions = ["command", "args", "work_dir"];

/** The supported drivers and the options that each implements. */
export const driverOptions: Fields<readonly string[]> = {
  raw_exec: processOptions,
  exec: [...processOptions, "cap_add", "cap_drop"],
  docker: [
    ...processOptions,
    "image",
    "entrypoint",
    "ports",
    "port_map",
    "network_mode",
    "hostname",
    "dns_servers",
    "extra_hosts",
    "volumes",
    "mount",
    "mounts",
    "pids_limit",
    "cpu_hard_limit",
    "force_pull",
    "tty",
    "readonly_rootfs",
    "cap_add",
    "cap_drop",
    "auth",
  ],
};

/** Options of `docker` that do not change what the program sees. They are accepted with a warning. */
export const ignoredOptions: readonly string[] = ["labels", "logging", "auth_soft_fail", "image_pull_timeout"];

// Driver options are weakly typed: `args = [8080]` is common.
const word: Decoder<string> = (value, path) =>
  typeof value === "number" || typeof value === "boolean" ? String(value) : text(value, path);
const toggle: Decoder<boolean> = (value, path) => value === "true" || (value !== "false" && flag(value, path));
const whole: Decoder<number> = (value, path) => integer(typeof value === "string" ? Number(value) : value, path);

const bindMounts = blocks(struct<BindMount>({ type: textOr("volume"), source: text, target: text, readonly: flag }));

const volume: Decoder<BindMount> = (value, path) => {
  const [source = "", target = "", options = ""] = text(value, path).split(":");
  return { type: "bind", source, target, readonly: options.split(",").includes("ro") };
};

const decode = struct({
  image: text,
  entrypoint: list(word),
  command: word,
  args: list(word),
  work_dir: text,
  network_mode: text,
  hostname: text,
  dns_servers: list(text),
  extra_hosts: list(text),
  pids_limit: whole,
  cpu_hard_limit: toggle,
  force_pull: toggle,
  tty: toggle,
  readonly_rootfs: toggle,
  cap_add: list(text),
  cap_drop: list(text),
  auth: blocks(struct({ username: text, password: text, server_address: text })),
  port_map: blocks(map(whole)),
  volumes: list(volume),
  mount: bindMounts,
  mounts: bindMounts,
});

/** Throws if an option has the wrong type. */
export function driverConfig(task: Task): DriverConfig {
  const { volumes, mount, mounts, ...config } = decode(task.Config, "config");
  return { ...config, mounts: [...volumes, ...mount, ...mounts] };
}
