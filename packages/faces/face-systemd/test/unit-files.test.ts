import { parseResourceRef } from "@revoada/fabric/objects";
import { isUnitFile, objectsOfFile, warningsOfFile } from "@revoada/face-systemd/files";
import { describe, expect, test } from "vitest";
import { renderProperties } from "../src/api/transient.ts";
import { startTransient } from "../src/api/unit-methods.ts";
import { podsOfUnitFiles } from "../src/boot.ts";
import { formatCalendar, nextElapseMs, parseCalendar } from "../src/unit-file/calendar.ts";
import { readDefinition } from "../src/unit-file/definition.ts";
import { expandArguments, parseEnvironmentFile } from "../src/unit-file/environment.ts";
import { FileSet } from "../src/unit-file/file-set.ts";
import { matchesGlob } from "../src/unit-file/glob.ts";
import { renderForHost } from "../src/unit-file/host-unit.ts";
import { disable, enable, type FileChange, mask, unitFileState } from "../src/unit-file/install.ts";
import { fileSet, service } from "./support.ts";

const read = (text: string, name = "web.service") => readDefinition(name, [{ path: name, text }]);

describe("the parser", () => {
  test.for([
    [String.raw`"a b" 'c "d"' e\x20f "" x'y z'`, ["a b", 'c "d"', "e f", "", "xy z"]],
    ["a \\\n# skipped\n b # kept", ["a", "b", "#", "kept"]],
    [String.raw`\; ";" \q \xc3\xa9 \101`, [";", ";", "\\q", "é", "A"]],
    ["%p %i %I %f %% 5%", ["web", "a-b", "a/b", "/a/b", "%", "5%"]],
  ] as const)("splits the arguments %s", ([line, args]) => {
    expect(read(`[Service]\nExecStart=echo ${line}\n`, "web@a-b.service").settings.ExecStart[0]?.argv).toEqual([
      "echo",
      ...args,
    ]);
  });

  test("accepts a byte order mark and CRLF", () => {
    expect(read("\uFEFF[Service]\r\nExecStart=a \\\r\n b\r\n")).toMatchObject({
      warnings: [],
      settings: { ExecStart: [{ argv: ["a", "b"] }] },
    });
  });

  test("resets lists on an empty assignment, but not dependencies", () => {
    const { settings } = read(
      service("Environment=A=1", "Environment=", "Environment=B=1 B=2", "[Unit]", "Wants=db.service", "Wants="),
    );
    expect(settings.Environment).toEqual(["B=2"]);
    expect(settings.dependencies).toContainEqual({ relation: "Wants", name: "db.service" });
  });

  test("keeps the earlier value when a later one is invalid", () => {
    expect(read(service("RestartSec=1min 2.5s", "RestartSec=soon")).settings.RestartSec).toBe(62_500);
  });

  test.for([
    ["", "masked"],
    ["[Service", "error"],
    ["[Service]", "bad-setting"],
    [service("ExecStart=second"), "bad-setting"],
    [service('ExecStop=a "b'), "bad-setting"],
    [service('ExecStop=-a "b'), "loaded"],
    [service("Type=oneshot", "Restart=always"), "bad-setting"],
    [service("[X-Revoada]", "Replicas=many"), "bad-setting"],
  ] as const)("loads %j as %s", ([text, state]) => expect(read(text).loadState).toBe(state));

  test("reads drop-ins by file name, and takes the most specific of one name", () => {
    const paths = ["a-b@.service", "service.d/1.conf", "a-.service.d/2.conf", "a-b@x.service.d/3.conf"];
    const files = fileSet(Object.fromEntries(["a-b@.service.d/3.conf", ...paths].map((path) => [path, "#"])));
    expect(files.source("a-b@x.service").files.map(({ path }) => path.slice(4))).toEqual(paths);
  });

  test("reads quotes, comments and continuations in environment files", () => {
    expect(parseEnvironmentFile('# A=0\nA = x y \r\nB="1\n\\"2"\nexport C=1\nD=a\\\nb\nE=\'$x\'')).toEqual([
      "A=x y",
      'B=1\n"2',
      "D=ab",
      "E=$x",
    ]);
  });

  test("splits $NAME into words and keeps ${NAME} whole", () => {
    const command = { path: "x", argv: ["$A", "-${A}", "$B", "${B}", "$$A"], prefixes: "" };
    expect(expandArguments(command, ["A=1 '2 3'"])).toEqual(["1", "2 3", "-1 '2 3'", "", "$A"]);
  });

  test.for([
    ["web*.s?rvice", true],
    ["web-[0-9].*", true],
    ["web-[!1]*", false],
    ["web", false],
  ] as const)("matches %s against web-1.service: %s", ([pattern, matches]) => {
    expect(matchesGlob(pattern, "web-1.service")).toBe(matches);
  });
});

test.for([
  ["Sat,Sun 9:5", "Sat,Sun *-*-* 09:05:00", "2030-03-31T09:05Z"],
  ["*-02~1", "*-02~01 00:00:00", "2031-02-28T00:00Z"],
  ["02:30 Europe/Berlin", "*-*-* 02:30:00 Europe/Berlin", "2030-04-01T00:30Z"],
] as const)("the calendar event %s is %s and next elapses at %s", ([text, normalized, next]) => {
  expect(formatCalendar(parseCalendar(text))).toBe(normalized);
  expect(nextElapseMs(parseCalendar(text), Date.parse("2030-03-30T12:00Z"))).toBe(Date.parse(next));
});

describe("applying a file", () => {
  test.for(["web.service", "web@.service", "a\\x2db.timer", "web.service.d/10 port.conf", "service.d/all.conf"])(
    "stores %s as written under a valid name",
    (path) => {
      const [object] = objectsOfFile(`/srv/${path}`, "# text\r\n");
      expect(object).toMatchObject({ spec: { path: `lib/${path}`, text: "# text\r\n" } });
      expect(() => parseResourceRef({ kind: "UnitFile", name: object?.metadata.name })).not.toThrow();
    },
  );

  test("refuses invalid names and oversized files", () => {
    expect(isUnitFile("/etc/conf.d/web.conf")).toBe(false);
    expect(() => objectsOfFile("my web.service", "")).toThrow(/a name such as/);
    expect(() => objectsOfFile("web.service", "#".repeat(70_000))).toThrow(/at most 65536 bytes/);
  });

  test("warns of unknown keys and of settings that are not enforced", () => {
    expect(
      warningsOfFile("web.service", service("Colour=red", "X-Mine=1", "PrivateDevices=yes", "ProtectHome=no")),
    ).toEqual([
      "web.service:3: Unknown key 'Colour' in section [Service], ignoring.",
      "web.service: not enforced: PrivateDevices=",
    ]);
  });
});

describe("enabling", () => {
  const files = fileSet({ "web.service": service("[Install]", "WantedBy=default.target", "Alias=www.service") });
  const after = (changes: FileChange[]) =>
    new FileSet([...files.entries, ...changes.map(({ path, entry = {} }) => [path, entry] as const)]);

  test("creates the links of [Install], which disabling removes", () => {
    const changes = enable(files, ["web.service"], { layer: "etc" });
    const enabled = after(changes);
    expect([files, enabled].map((one) => unitFileState(one, "web.service"))).toEqual(["disabled", "enabled"]);
    expect(enabled.canonicalName("www.service")).toBe("web.service");
    expect(enabled.source("default.target").links).toEqual([{ relation: "Wants", name: "web.service" }]);
    expect(disable(enabled, ["web.service"], { layer: "etc" })).toEqual(changes.map(({ path }) => ({ path })));
  });

  test("refuses a masked unit", () => {
    expect(() =>
      enable(after(mask(files, ["web.service"], { layer: "etc" })), ["web.service"], { layer: "etc" }),
    ).toThrow(/is masked/);
  });
});

test("the arguments of a transient unit survive being written as a file", () => {
  const argv = ["name", 'a "b"\n[Unit]', "%n", ";", "\\"];
  const text = renderProperties("web.service", [
    ["ExecStart", ["a(sasb)", [["/bin/sh", argv, true]]]],
    ["RestartUSec", ["t", 2e6]],
  ]);
  expect(read(text).settings).toMatchObject({
    RestartSec: 2000,
    ExecStart: [{ path: "/bin/sh", argv, prefixes: "-@" }],
  });
});

test("a unit rendered for a host keeps its sandbox and name, and loses the cluster's dependencies", () => {
  const text = renderForHost(
    "web.service",
    read(service("PrivateTmp=yes", "Environment=N=%N H=%H", "[Unit]", "Requires=db.service")),
    "7",
  )["revoada-web.service"];
  expect(text).toContain("PrivateTmp=yes\nEnvironment=N=web H=%H\n");
  expect(text).not.toContain("db.service");
});

test("boot units that name each other share a pod, and a broken one gets none", () => {
  const files = {
    "a.service": service("[Unit]", "After=b.service"),
    "b.service": service(),
    "c.service": service(),
    "d.service": "[Service]",
  };
  const { pods, warnings } = podsOfUnitFiles(Object.entries(files).map(([path, text]) => ({ path, text })));
  expect(pods.map(({ spec }) => spec.containers.map(({ name }) => name))).toEqual([
    ["a-service", "b-service"],
    ["c-service"],
  ]);
  expect(warnings).toContain("d.service: the unit cannot be started (bad-setting)");
});

test("neither a unit's name nor a final backslash changes the lines of its file for the host", () => {
  const name = String.raw`a@b\x0aUser\x3droot.service`;
  const text = "[Unit]\nDescription=a\\ \n[Service]\nExecStart=/bin/echo %f\n";
  const [unit = ""] = Object.values(renderForHost(name, readDefinition(name, [{ path: name, text }]), "1"));
  expect(unit).toContain("Description=a\\ \nBindsTo=");
  expect(unit).toContain("ExecStart=/bin/echo /b User=root\n");
});

test("a transient unit with a setting that is not enforced is refused before the cluster is asked", async () => {
  const started = startTransient(undefined as never, "fail", [["a.service", [["PrivateNetwork", ["b", true]]]]]);
  await expect(started).rejects.toThrow("the cluster cannot enforce PrivateNetwork=");
});
