/**
 * Compares the public API of each entry point of the package in the working directory with its committed report. `--write` rewrites the
 * reports. Reads the built declarations.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import {
  CompilerState,
  Extractor,
  ExtractorConfig,
  ExtractorLogLevel,
  type ExtractorMessage,
} from "@microsoft/api-extractor";
import { isInternal, publishedPackages, root, type WorkspacePackage } from "./workspace.ts";

/** `.` becomes `fabric.api.md`, `./contract/face` becomes `fabric.contract-face.api.md`. */
function reportName(workspacePackage: WorkspacePackage, subpath: string): string {
  const base = workspacePackage.folder.split("/").at(-1) ?? "";
  const suffix = subpath.replace(/^\.\/?/, "").replaceAll("/", "-");
  return suffix === "" ? `${base}.api.md` : `${base}.${suffix}.api.md`;
}

interface EntryPoint {
  readonly declarations: string;
  readonly report: string;
}

function entryPoints(workspacePackage: WorkspacePackage): readonly EntryPoint[] {
  const entries: EntryPoint[] = [];
  for (const [subpath, target] of Object.entries(workspacePackage.manifest.exports ?? {})) {
    const types = typeof target === "object" ? target["types"] : undefined;
    if (typeof types !== "string" || isInternal(posix.join(workspacePackage.manifest.name, subpath))) continue;
    entries.push({ declarations: types, report: reportName(workspacePackage, subpath) });
  }
  return entries;
}

/** Keeps errors (declarations that do not compile) and silences the rest: the report itself is the result. */
function judge(message: ExtractorMessage, errors: string[]): void {
  if (message.logLevel === ExtractorLogLevel.Error) errors.push(message.formatMessageWithLocation(root));
  message.handled = true;
}

function configOf(workspacePackage: WorkspacePackage, entry: EntryPoint, folder: string): ExtractorConfig {
  const packageFolder = join(root, workspacePackage.folder);
  const declarations = join(packageFolder, entry.declarations);
  return ExtractorConfig.prepare({
    configObjectFullPath: join(packageFolder, "api-extractor.json"),
    packageJsonFullPath: join(packageFolder, "package.json"),
    configObject: {
      projectFolder: packageFolder,
      mainEntryPointFilePath: declarations,
      newlineKind: "lf",
      compiler: {
        overrideTsconfig: {
          compilerOptions: {
            target: "es2022",
            lib: ["es2024", "esnext.disposable", "esnext.iterator", "esnext.collection"],
            module: "nodenext",
            moduleResolution: "nodenext",
            types: ["node"],
            strict: true,
            skipLibCheck: true,
          },
          files: [declarations],
        },
      },
      apiReport: {
        enabled: true,
        reportFileName: entry.report,
        reportFolder: folder,
        reportTempFolder: folder,
      },
      docModel: { enabled: false },
      dtsRollup: { enabled: false },
      tsdocMetadata: { enabled: false },
      messages: {
        compilerMessageReporting: { default: { logLevel: ExtractorLogLevel.Error } },
        extractorMessageReporting: {
          default: { logLevel: ExtractorLogLevel.None },
          // Stands in the report as a warning: a type that users meet, yet cannot name.
          "ae-forgotten-export": { logLevel: ExtractorLogLevel.None, addToApiReportFile: true },
        },
        tsdocMessageReporting: { default: { logLevel: ExtractorLogLevel.None } },
      },
    },
  });
}

/** Writes the reports of a package's entry points to `folder`, and returns what is wrong with their declarations. */
function extract(
  workspacePackage: WorkspacePackage,
  entries: readonly EntryPoint[],
  folder: string,
): readonly string[] {
  const unbuilt = entries.find(({ declarations }) => !existsSync(join(root, workspacePackage.folder, declarations)));
  if (unbuilt !== undefined)
    return [`${workspacePackage.folder}: ${unbuilt.declarations} is not built, run pnpm compile`];
  const configs = entries.map((entry) => configOf(workspacePackage, entry, folder));
  const additionalEntryPoints = configs.map(({ mainEntryPointFilePath }) => mainEntryPointFilePath);
  const errors: string[] = [];
  // Most of the time goes into reading and checking declarations, so all entry points share one program.
  let compilerState: CompilerState | undefined;
  for (const config of configs) {
    compilerState ??= CompilerState.create(config, { additionalEntryPoints });
    Extractor.invoke(config, { localBuild: true, compilerState, messageCallback: (message) => judge(message, errors) });
  }
  return [...new Set(errors)];
}

function readIfThere(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, "utf8").replaceAll("\r\n", "\n") : undefined;
}

/** Compares, or rewrites, the reports of one package; returns its problems. */
function checkPackage(workspacePackage: WorkspacePackage, rewrites: boolean): readonly string[] {
  const committedFolder = join(root, workspacePackage.folder, "etc");
  const temporaryFolder = mkdtempSync(join(tmpdir(), "revoada-api-"));
  const problems: string[] = [];
  try {
    const entries = entryPoints(workspacePackage);
    problems.push(...extract(workspacePackage, entries, temporaryFolder));
    for (const entry of entries) {
      const fresh = readIfThere(join(temporaryFolder, entry.report));
      if (fresh === undefined || readIfThere(join(committedFolder, entry.report)) === fresh) continue;
      if (rewrites) {
        mkdirSync(committedFolder, { recursive: true });
        writeFileSync(join(committedFolder, entry.report), fresh);
      } else {
        problems.push(
          `${workspacePackage.folder}/etc/${entry.report} does not tell the API as it is now: run pnpm api`,
        );
      }
    }
    const expected = new Set(entries.map((entry) => entry.report));
    for (const report of existsSync(committedFolder) ? readdirSync(committedFolder) : []) {
      if (expected.has(report)) continue;
      if (rewrites) rmSync(join(committedFolder, report));
      else problems.push(`${workspacePackage.folder}/etc/${report} belongs to no entry point: run pnpm api`);
    }
  } finally {
    rmSync(temporaryFolder, { recursive: true, force: true });
  }
  return problems;
}

const library = publishedPackages().find(({ folder }) => join(root, folder) === process.cwd());
const problems =
  library === undefined
    ? [`${process.cwd()} is not the folder of a published package`]
    : checkPackage(library, process.argv.includes("--write"));
for (const problem of problems)
  process.stderr.write(`api: ${problem}
`);
process.exitCode = problems.length === 0 ? 0 : 1;
