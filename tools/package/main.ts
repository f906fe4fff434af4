/** `npm run package`: writes the packages of the working tree, and their checksums. */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../workspace.ts";
import { type BuildOptions, buildPackages, formats } from "./build.ts";
import { architectures } from "./node-binary.ts";
import { PackagingError } from "./programs.ts";

const usage = `usage: npm run package -- [FLAGS]

  --arch x64|arm64     only this architecture
  --format deb|tar.gz  only this format; deb needs dpkg-deb
  --quick              for tests: little compression, and by default only this machine's .deb
  --output DIRECTORY   instead of release/
`;

function chosen<Choice extends string>(flag: string, values: readonly string[], all: readonly Choice[]): Choice[] {
  const unknown = values.find((value) => !(all as readonly string[]).includes(value));
  if (unknown !== undefined) throw new Error(`--${flag} is "${unknown}", expected ${all.join(" or ")}`);
  return all.filter((choice) => values.includes(choice));
}

/** Undefined for `--help`. */
function readFlags(): BuildOptions | undefined {
  const { values } = parseArgs({
    options: {
      arch: { type: "string", multiple: true },
      format: { type: "string", multiple: true },
      quick: { type: "boolean", default: false },
      output: { type: "string", default: join(root, "release") },
      help: { type: "boolean", short: "h" },
    },
  });
  if (values.help === true) return undefined;
  return {
    // npm runs a script in the root, and says where it was called.
    output: resolve(process.env["INIT_CWD"] ?? ".", values.output),
    architectures: chosen("arch", values.arch ?? (values.quick ? [process.arch] : architectures), architectures),
    formats: chosen("format", values.format ?? (values.quick ? ["deb"] : formats), formats),
    isQuick: values.quick,
  };
}

async function main(): Promise<number> {
  let options: BuildOptions | undefined;
  try {
    options = readFlags();
  } catch (error) {
    process.stderr.write(`revoada: ${(error as Error).message}\n${usage}`);
    return 2;
  }
  try {
    process.stdout.write(options === undefined ? usage : `${(await buildPackages(options)).join("\n")}\n`);
    return 0;
  } catch (error) {
    if (!(error instanceof PackagingError)) throw error;
    process.stderr.write(`revoada: ${error.message}\n`);
    return 1;
  }
}

process.exitCode = await main();
