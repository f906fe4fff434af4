import type { Command } from "./command.ts";
import type { Definition } from "./definition.ts";
import { isKnownKey } from "./known-keys.ts";
import { defaultSettings, type Settings } from "./settings.ts";
import { type MachineFacts, specifierResolver } from "./specifiers.ts";
import { stemOf } from "./unit-name.ts";

/** The prefix keeps a unit of the cluster from replacing one of the host. */
const hostName = (name: string): string => `revoada-${name}`;
const guardName = (name: string): string => `revoada_guard-${stemOf(name)}.service`;
/** `%f` and `%P` unescape a unit's name, which can give a line break. A final backslash would continue the line. */
const oneLine = (value: string): string => value.replaceAll(/[\r\n\0]/g, " ").replace(/\\$/, "\\ ");

/**
 * The unit files with which a host's systemd runs a service, by file name.
 *
 * Dependencies and conditions are left out, because the cluster enforces them. The guard kills the service when the
 * process `shimPid` ends, so that fencing a pod also fences what the host runs for it.
 */
export function renderForHost(
  name: string,
  { assignments, settings }: Definition,
  shimPid: string,
): Record<string, string> {
  const isUser = settings.Manager === "user";
  const resolve = specifierResolver(name);
  const keepName = (value: string): string =>
    value.replace(/%./g, (one) => (/[nNpPf]/.test(one) ? resolve(one).replaceAll("%", "%%") : one));
  const lines = (section: string, keys: RegExp): string[] =>
    assignments
      .filter((one) => one.section === section && keys.test(one.key))
      .map(({ key, value }) => `${key}=${oneLine(keepName(value))}`);
  const service = [
    "[Unit]",
    ...lines("Unit", /^(Description|Documentation|StartLimit(?!Action))/),
    `BindsTo=${guardName(name)}`,
    `After=${guardName(name)}`,
    "",
    "[Service]",
    ...lines("Service", isUser ? /^(?!(Sockets|User|Group)$)/ : /^(?!Sockets$)/),
  ];
  const guard = [
    "[Unit]",
    `Description=Ends ${hostName(name)} with its pod`,
    "StopWhenUnneeded=yes",
    "StartLimitIntervalSec=0",
    "",
    "[Service]",
    `ExecStart=tail --pid=${shimPid} --sleep-interval=0.2 --follow /dev/null`,
    `ExecStopPost=-systemctl ${isUser ? "--user" : "--system"} kill --signal=KILL ${hostName(name).replaceAll("\\", "\\\\")}`,
  ];
  return { [hostName(name)]: `${service.join("\n")}\n`, [guardName(name)]: `${guard.join("\n")}\n` };
}

const script = `set -e
control() { systemctl "$SCOPE" --no-ask-password "$@"; }
fail() { status=$(control show -P ExecMainStatus "$UNIT"); exit $((status ? status : 1)); }
case $0 in
start)
  control show -P Version >/dev/null
  mkdir -p "$DIRECTORY"
  printf %s "$UNIT_TEXT" >"$DIRECTORY/$UNIT"
  printf %s "$GUARD_TEXT" >"$DIRECTORY/$GUARD"
  control daemon-reload
  control start "$UNIT" || fail ;;
wait)
  while :; do
    case $(control show -P ActiveState "$UNIT") in inactive) exit 0 ;; failed) fail ;; *) sleep 1 ;; esac
  done ;;
reload) control reload "$UNIT" ;;
remove)
  control stop "$UNIT" "$GUARD" || true
  control reset-failed "$UNIT" 2>/dev/null || true
  rm -f "$DIRECTORY/$UNIT" "$DIRECTORY/$GUARD"
  control daemon-reload ;;
esac`;

/** The service that stands in for one with `Manager=host` or `Manager=user`. It has no more rights than any other pod. */
export function hostProxy(name: string, definition: Definition, facts: MachineFacts = {}): Definition {
  const { settings: given } = definition;
  const isUser = given.Manager === "user";
  const isOneshot = given.Type === "oneshot";
  const files = renderForHost(name, definition, facts["$"] ?? "0");
  const step = (verb: string): Command[] => [
    { path: "/bin/sh", argv: ["sh", "-c", 'eval "$SCRIPT"', verb], prefixes: "" },
  ];
  const variables = {
    SCRIPT: script,
    SCOPE: isUser ? "--user" : "--system",
    DIRECTORY: isUser ? `/run/user/${facts["U"]}/systemd/user` : "/run/systemd/system",
    XDG_RUNTIME_DIR: `/run/user/${facts["U"]}`,
    UNIT: hostName(name),
    UNIT_TEXT: files[hostName(name)],
    GUARD: guardName(name),
    GUARD_TEXT: files[guardName(name)],
  };
  const kept = Object.entries(given).filter(([key]) => isKnownKey("Unit", key) || isKnownKey("X-Revoada", key));
  const settings: Settings = {
    ...defaultSettings(),
    ...Object.fromEntries(kept),
    ...(isUser ? { User: given.User, Group: given.Group } : {}),
    dependencies: given.dependencies,
    conditions: given.conditions,
    Type: isOneshot ? "oneshot" : "simple",
    RemainAfterExit: isOneshot && given.RemainAfterExit,
    TimeoutStartSec: Infinity,
    TimeoutStopSec: 3 * given.TimeoutStopSec + 10_000,
    Environment: Object.entries(variables).map((variable) => variable.join("=")),
    ExecStartPre: isOneshot ? [] : step("start"),
    ExecStart: step(isOneshot ? "start" : "wait"),
    ExecReload: given.ExecReload.length > 0 ? step("reload") : [],
    ExecStopPost: step("remove"),
  };
  return { ...definition, settings };
}
