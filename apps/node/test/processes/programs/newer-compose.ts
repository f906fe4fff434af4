/**
 * Stands in for Docker Compose 5.8, which the tests cannot install. It runs the program that its first argument names, and adds the
 * `jobs` and the keys of `services` in the project's `newer.json` to the model that this prints.
 */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { parse } from "yaml";

type Entries = Record<string, { readonly profiles?: readonly string[] }>;

const [program = "", ...words] = process.argv.slice(2);
const { status, stdout } = spawnSync(program, words, { stdio: ["inherit", "pipe", "inherit"], encoding: "utf8" });
const printsModel =
  words.includes("config") && !["--help", "--services", "--file=-"].some((one) => words.includes(one));
process.exitCode = status ?? 1;
if (status === 0 && printsModel) {
  const model = parse(stdout) as { readonly services: Entries };
  const { services = {}, jobs = {} } = JSON.parse(readFileSync("newer.json", "utf8")) as Record<string, Entries>;
  for (const [name, service] of Object.entries(model.services)) Object.assign(service, services[name]);
  const enabled = Object.entries(jobs).filter(
    ([, { profiles }]) =>
      profiles === undefined || ["*", ...profiles].some((one) => words.includes(`--profile=${one}`)),
  );
  process.stdout.write(JSON.stringify({ ...model, jobs: Object.fromEntries(enabled) }));
} else process.stdout.write(stdout);
