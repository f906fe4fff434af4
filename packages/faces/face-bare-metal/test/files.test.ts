import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { objectsOfFile, warningsOf } from "@revoada/face-bare-metal/files";
import { expect, test } from "vitest";
import { processConfig } from "../src/config/process-config.ts";
import { parseEnvFile } from "../src/config/env-file.ts";
import { temporaryDirectory } from "./support.ts";

const configs = (text: string, path = "/srv/app.conf") =>
  objectsOfFile(path, text, { STAGE: "test" }).flatMap(({ spec }) => spec.processes.map(processConfig));

test("options are expanded for each process", () => {
  const [first, second] = configs(`[supervisord]
environment=A="it's",B=1
[program:web]
Command: %(here)s/run "a b" c\\ d;e '' ; comment
  --port=%(ENV_PORT)s 100%%
process_name=%(program_name)s_%(process_num)02d
numprocs=2
numprocs_start=7
environment=
  B=%(ENV_STAGE)s,
  PORT="80%(process_num)d"
`);
  expect(first).toMatchObject({
    name: "web_07",
    command: ["/srv/run", "a b", "c d;e", "", "--port=807", "100%"],
    environment: { A: "it's", B: "test", PORT: "807" },
  });
  expect(second?.name).toBe("web_08");
});

test("a group takes programs from included files", () => {
  const directory = temporaryDirectory();
  writeFileSync(join(directory, "a.ini"), "[program:a]\ncommand=%(group_name)s");
  const programs = objectsOfFile(join(directory, "main.conf"), "[include]\nfiles=*.ini\n[group:g]\nprograms=a");
  expect(programs).toMatchObject([{ spec: { name: "g", processes: [{ process_name: "a", command: "g" }] } }]);
});

test("names that differ only in punctuation get different objects", () => {
  const programs = objectsOfFile("a.conf", "[program:a-b]\ncommand=x\n[program:a_b]\ncommand=x");
  expect(programs.map(({ metadata }) => metadata.name)).toEqual(["a-b", expect.stringMatching(/^a-b-\w{8}$/)]);
});

test.each([
  ["command=x", "1:1: expected a section header"],
  ["\n[program:a]", "2:1: [program:a]: command: expected a command"],
  ["[program:a]\ncommand='x", "balanced quotes"],
  ["[program:a]\ncommand=date +%s", "write %% for a percent sign"],
  ["[program:a]\ncommand=%(ENV_NOPE)s", "ENV_NOPE is not set"],
  ["[program:a]\ncommand=x\nnumprocs=2", "process_name must contain"],
  ["[program:a]\ncommand=x\nautostart=maybe", "autostart: expected true or false"],
  ["[program:a]\ncommand=x\nenvironment=A=1 B=2", "separated by commas"],
  ["[group:g]\nprograms=a", "[program:a] is not in this file"],
  ["[eventlistener:a]\ncommand=x", 'requires an "events" line'],
  ["[group:g]\nprograms=", 'requires a "programs" line'],
  ["[fcgi-program:a]\ncommand=x", "FastCGI"],
])("%j is refused: %s", (text, message) => {
  expect(() => configs(text)).toThrow(message);
});

test("options without effect are reported", () => {
  const programs = objectsOfFile(
    "a.conf",
    "[program:a]\ncommand=x\nstdout_logfile=syslog\nstderr_logfile=/var/log/a\nauto_start=no",
  );
  expect(programs.flatMap(warningsOf)).toEqual([
    "a: stdout_logfile=syslog is not supported",
    "a: unknown option auto_start",
  ]);
});

test("a Procfile runs its lines in a shell, with ports and the variables of .env", () => {
  const directory = temporaryDirectory();
  writeFileSync(join(directory, ".env"), 'PORT=3000\r\nNAME="it\'s 5%"\r\n');
  expect(configs("# app\nweb: echo '$PORT' \"5%\"\nrelease: migrate\n", join(directory, "Procfile"))).toMatchObject([
    {
      name: "web",
      command: ["/bin/sh", "-c", `echo '$PORT' "5%"`],
      directory,
      ports: [3000],
      environment: { NAME: "it's 5%" },
    },
    { name: "release", autorestart: false, environment: { PORT: "3100" } },
  ]);
  expect(() => configs("web: a\nweb: b", join(directory, "Procfile"))).toThrow(
    "2:1: the process type web is given twice",
  );
});

test.for([
  ["A=a#b # c", "a#b # c"],
  ["A= a ", " a "],
  ["A='a\\nb'", "a\\nb"],
  ['A="a\\nb \\"c\\""', 'a\nb "c"'],
  ['A="a" b', '"a" b'],
  ["A=`a` $B", "`a` $B"],
  ["# A=1\r\nA=2\r\nA=3\r\n", "3"],
  ["export A=a", "a"],
  ['A="a\nB=b"', "a\nB=b"],
])("the .env file %j sets only A, to %j", ([text = "", value]) => {
  expect(parseEnvFile(text)).toEqual({ A: value });
});
