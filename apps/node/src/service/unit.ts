import { fileURLToPath } from "node:url";
import { ServiceError } from "../errors.ts";
import { packagedCommand } from "./packaged-command.ts";

/** Options of the systemd unit. */
export interface UnitOptions {
  /** The program and its first arguments, as absolute paths. */
  readonly command: readonly string[];
  readonly config: string;
  readonly dataDirectory: string;
  /** Run as root instead of as a dynamic user. */
  readonly isRoot: boolean;
}

const stateRoot = "/var/lib/";

/** Quotes a word of a command as systemd.service(5) reads it; `$` begins a variable there. */
function quote(word: string): string {
  return quotePath(word.replaceAll("$", "$$$$"));
}

/** Quotes a word as systemd.syntax(7) reads it; `%` begins a specifier there. */
function quotePath(word: string): string {
  const escaped = word.replaceAll("%", "%%");
  return /^[\w@:./+,=%$-]+$/.test(escaped) ? escaped : `"${escaped.replaceAll("\\", "\\\\").replaceAll('"', '\\"')}"`;
}

/** Where systemd makes and owns the data directory: below `/var/lib` only. After a colon, it would expect the name of a link. */
export function stateDirectoryOf(dataDirectory: string): string | undefined {
  const name = dataDirectory.startsWith(stateRoot) ? dataDirectory.slice(stateRoot.length).replace(/\/+$/, "") : "";
  return name === "" || /\.\.|:/.test(name) ? undefined : name;
}

/** The command that starts this installation. From source, it has this process's Node options. */
export function ownCommand(): readonly string[] {
  const packaged = packagedCommand(process.execPath, import.meta.filename);
  if (packaged !== undefined) return [packaged];
  const main = fileURLToPath(new URL("../main.js", import.meta.url));
  // npm deletes the bundle of an installation by git URL at each upgrade. Its launcher stays, and says how to build it again.
  const [root = "", inBundle] = main.split("/node_modules/.revoada/");
  if (inBundle !== undefined) return [process.execPath, `${root}/tools/revoada.mjs`];
  const entry = import.meta.url.endsWith(".ts") ? [...process.execArgv, main.replace(/\.js$/, ".ts")] : [main];
  return [process.execPath, ...entry];
}

/** Whether the text of a unit names this settings file. */
export function readsConfig(unit: string, config: string): boolean {
  return `${unit} `.replaceAll(/\s/g, " ").includes(` --config ${quote(config)} `);
}

/** The unit `revoada.service`. For root it has no sandboxing: that would hide the node's mounts from the container runtime. */
export function renderUnit({ command, config, dataDirectory, isRoot }: UnitOptions): string {
  const unfit = [...command, config, dataDirectory].find((word) => /\p{Cc}/u.test(word));
  if (unfit !== undefined)
    throw new ServiceError(
      `a unit cannot name ${JSON.stringify(unfit)}, which has a line break or another control character`,
    );
  const program = command.map(quote).join(" ");
  const state = stateDirectoryOf(dataDirectory);
  const lines = [
    "[Unit]",
    "Description=Revoada node",
    "Wants=network-online.target",
    "After=network-online.target time-sync.target",
    ...(isRoot ? ["After=containerd.service crio.service"] : ["After=dbus.service"]),
    `RequiresMountsFor=${quotePath(dataDirectory)}`,
    "# The node's address may come late.",
    "StartLimitIntervalSec=0",
    "",
    "[Service]",
    `ExecStart=${program} up --config ${quote(config)}`,
    `ExecReload=${program} reload --data-dir ${quote(dataDirectory)}`,
    ...(isRoot ? [] : ["User=revoada", "DynamicUser=yes", "CacheDirectory=revoada"]),
    ...(state === undefined ? [] : [`StateDirectory=${quotePath(state)}`, "StateDirectoryMode=0700"]),
    "UMask=0077",
    "LimitNOFILE=1048576",
    "# Pods keep running in their own cgroups while the node restarts.",
    "KillMode=process",
    "Delegate=yes",
    ...(isRoot ? [] : ["# Lets pods have limits. Needs systemd 254; older ones ignore it.", "DelegateSubgroup=daemon"]),
    "Restart=on-failure",
    "# Invalid settings.",
    "RestartPreventExitStatus=2",
    "RestartSec=1",
    "# At a shutdown, the node extends this while its pods stop.",
    "TimeoutStopSec=60",
    "# The node turns the watchdog on itself. The default signal would dump its keys in a core file.",
    `NotifyAccess=${isRoot ? "main" : "all"}`,
    "WatchdogSignal=SIGKILL",
    "",
    "[Install]",
    "WantedBy=multi-user.target",
  ];
  return `${lines.join("\n")}\n`;
}
