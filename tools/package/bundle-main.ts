/** `pnpm bundle DIRECTORY`: bundles the working tree, and prints the path of the command line. */
import { existsSync, readdirSync } from "node:fs";
import { bundleProgram } from "./bundle.ts";

const [directory, ...flags] = process.argv.slice(2);
if (directory === undefined || directory.startsWith("-") || flags.length > 0) {
  process.stderr.write("usage: pnpm bundle DIRECTORY\n");
  process.exitCode = 2;
} else if (existsSync(directory) && readdirSync(directory).length > 0) {
  process.stderr.write(`${directory} is not empty\n`);
  process.exitCode = 1;
} else {
  process.stdout.write(`${(await bundleProgram(directory)).main}\n`);
}
