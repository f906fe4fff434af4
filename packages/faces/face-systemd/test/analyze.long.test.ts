// Compares the parser with systemd-analyze, over the unit files below UNIT_FILES (default: those of this machine).
import { spawnSync } from "node:child_process";
import { globSync, lstatSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir, hostname, release, tmpdir } from "node:os";
import { basename, join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { formatCalendar, nextElapseMs, parseCalendar } from "../src/unit-file/calendar.ts";
import { readDefinition } from "../src/unit-file/definition.ts";
import { renderForHost } from "../src/unit-file/host-unit.ts";
import {
  choices,
  commandKeys,
  flags,
  modes,
  type Settings,
  signals,
  spans,
  timeouts,
} from "../src/unit-file/settings.ts";
import { parseSignal, parseSpanMs } from "../src/unit-file/values.ts";
import { rawWords, unquote } from "../src/unit-file/words.ts";

const analyze = (args: string[], env = {}) =>
  spawnSync("systemd-analyze", args, { encoding: "utf8", env: { ...process.env, TZ: "UTC", ...env } });
const hasAnalyze = analyze(["--version"]).stdout?.startsWith("systemd 252");
const paths = globSync(
  `${process.env["UNIT_FILES"] ?? "/lib/systemd/system"}/*.{service,timer,socket,path,target}`,
).filter((path) => lstatSync(path).isFile());

function verify(files: Record<string, string>, level: string) {
  const directory = mkdtempSync(join(tmpdir(), "revoada-units-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries({
    "sysinit.target": "[Unit]\n",
    "dbus.socket": "[Socket]\nListenStream=@bus\n",
    ...files,
  }))
    writeFileSync(join(directory, name), text);
  return analyze(["verify", "--man=no", ...Object.keys(files).map((name) => join(directory, name))], {
    SYSTEMD_UNIT_PATH: directory,
    SYSTEMD_LOG_LEVEL: level,
  });
}

function read(path: string) {
  const name = basename(path).replace("@.", "@i.");
  const text = readFileSync(path, "utf8");
  return {
    name,
    text,
    definition: readDefinition(name, [{ path, text }], { v: release(), h: homedir(), H: hostname() }),
  };
}

const scalars: [string[], (text: string) => unknown][] = [
  [Object.keys(flags), (text) => text === "yes"],
  [Object.keys({ ...spans, ...timeouts }), parseSpanMs],
  [Object.keys(modes), (text) => Number.parseInt(text, 8)],
  [Object.keys(signals), parseSignal],
  [[...Object.keys(choices), "User", "Group", "PIDFile", "Unit", "FileDescriptorName"], String],
  [["Nice", "OOMScoreAdjust", "MaxConnections"], Number],
];

function compare(dump: string, name: string, settings: Settings): void {
  const all = (key: string) =>
    [...dump.matchAll(new RegExp(`^\\t\\t${key}: (.*)$`, "gm"))].map(([, value = ""]) => value);
  for (const [keys, parse] of scalars)
    for (const key of keys)
      for (const text of all(key)) expect.soft(settings[key as keyof Settings], key).toEqual(parse(text));
  expect.soft([settings.Description || name]).toEqual(all("Description"));
  for (const key of ["Documentation", "Environment", "RuntimeDirectory", "StateDirectory"] as const)
    expect.soft(settings[key].toSorted(), key).toEqual(all(key).toSorted());
  expect.soft(settings.environmentFiles).toEqual(all("EnvironmentFile"));
  expect.soft(settings.calendars.map(formatCalendar).toReversed()).toEqual(all("OnCalendar"));
  for (const { key, spanMs } of settings.intervals) expect.soft(all(key).map(parseSpanMs)).toContain(spanMs);
  for (const { kind, address } of settings.watches) expect.soft(all(`(?:Listen)?${kind}`)).toContain(address);
  for (const { test: kind, argument } of settings.conditions)
    expect.soft(all(`(?:Condition|Assert)${kind}`).join()).toContain(argument);
  for (const relation of ["Requires", "Wants", "BindsTo", "PartOf", "Conflicts", "Before", "After", "Triggers"]) {
    // The host's own units, which systemd adds for default dependencies, logging and sandboxing.
    const isOwn = (other: string) =>
      !/\.(slice|mount|device)$|^(systemd-|dbus\.socket|(sysinit|basic|time-set|time-sync)\.target)/.test(other);
    const ours = settings.dependencies.filter((one) => one.relation === relation).map((one) => one.name);
    expect.soft(new Set(ours.filter(isOwn)), relation).toEqual(
      new Set(
        all(relation)
          .map((text) => text.replace(/ .*/, ""))
          .filter(isOwn),
      ),
    );
  }
  for (const key of commandKeys) {
    const block = new RegExp(`-> ${key}:\\n((?:\\t+Command Line: .*\\n)+)`).exec(dump)?.[1] ?? "";
    const argvs = [...block.matchAll(/Command Line: (.*)/g)].map(([, line = ""]) =>
      [...rawWords(line.replace(/\\(.)/g, (whole, one) => ("$`".includes(one) ? one : whole)))].map(unquote),
    );
    expect
      .soft(
        settings[key].map(({ argv }) => argv),
        key,
      )
      .toEqual(argvs);
  }
}

describe.skipIf(!hasAnalyze)("compared with systemd-analyze 252", () => {
  const supported = paths.filter((path) => !/^Listen(Netlink|Special)=/m.test(readFileSync(path, "utf8")));

  test.for(supported)("%s is read the same", (path) => {
    const { name, text, definition } = read(path);
    const { stdout } = verify({ [name]: text }, "debug");
    expect(stdout).toContain(`Unit Load State: ${definition.loadState}`);
    // DynamicUser= is not enforced, so it implies no user here.
    compare(/^User=/m.test(text) ? stdout : stdout.replace(/\t(User|Group): /g, ""), name, definition.settings);
  });

  test.for(paths.filter((path) => path.endsWith(".service") && /^ExecStart=/m.test(readFileSync(path, "utf8"))))(
    "%s is accepted when rendered for a host",
    (path) => {
      const { name, text, definition } = read(path);
      const complaints = (files: Record<string, string>) =>
        verify(files, "info")
          .stderr.split("\n")
          .map((line) => line.replace(/^\S+ /, ""));
      // The original may name a program that is not installed here.
      expect(complaints({ [name]: text })).toEqual(
        expect.arrayContaining(complaints(renderForHost(name, definition, "1"))),
      );
    },
  );

  test.for([
    "minutely",
    "hourly",
    "weekly",
    "quarterly",
    "yearly",
    "daily UTC",
    "Sat,Thu,Mon..Wed,Sat..Sun",
    "Mon,Sun 32-*-* 2,1:23",
    "Wed *-1",
    "Wed, 17:48",
    "*:2/3",
    "*:*:0/20",
    "12..14:10,20,30",
    "9..18/4:00",
    "mon,fri *-1/2-1,3 *:30:45",
    "*-02~03",
    "Mon *-05~07/1",
    "*-*~1..3",
    "*-02-29",
    "*-*-31",
    "2003-03-05",
    "@2000000000",
    "02:30 Europe/Berlin",
    "10-* 02:30 Europe/Berlin",
    "weekly Pacific/Auckland",
    "25:00",
    "*-13-01",
    "Fri..Mon",
    "*:0/0",
    "daily Nowhere",
    "5",
  ])("the calendar event %s is normalized and elapses the same", (text) => {
    let atMs: number | undefined = Date.UTC(2030, 2, 28, 12);
    const { status, stdout } = analyze(["calendar", "--iterations=30", `--base-time=@${atMs / 1000}`, text]);
    if (status !== 0) return expect(() => parseCalendar(text)).toThrow(/expected|unknown/);
    const calendar = parseCalendar(text);
    const ours = [];
    while (ours.length < 30 && (atMs = nextElapseMs(calendar, atMs)) !== undefined) ours.push(atMs);
    expect(stdout).toContain(`Normalized form: ${formatCalendar(calendar)}\n`);
    expect(ours).toEqual(
      [...stdout.matchAll(/(?:elapse|#\d+): \w+ (.* UTC)/g)].map(([, time = ""]) => Date.parse(time)),
    );
  });
});
