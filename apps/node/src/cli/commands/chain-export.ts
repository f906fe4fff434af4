import { exportFromJson, exportToJson } from "@revoada/attest-blake3";
import { exportForm } from "@revoada/attest-blake3/internal";
import { shellWord } from "@revoada/utils";
import { dataDirectoryFlag } from "../../config/settings.ts";
import { CliUsageError, CliValueError } from "../../errors.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { writeOutput } from "../files.ts";
import { readEvidence } from "./chain-verify.ts";
import { numberFlag, withNode } from "./common.ts";

const formats = ["cbor", "json"] as const;
type ExportFormat = (typeof formats)[number];

const formatFlag: FlagSpec = {
  name: "format",
  value: "FORMAT",
  summary: "cbor (compact) or json (readable)",
  choices: formats,
};
const fileFlag: FlagSpec = {
  name: "output",
  short: "o",
  value: "FILE",
  summary: "the output file",
  completes: "file",
};

function encoded(bytes: Uint8Array, format: ExportFormat): Uint8Array {
  return format === "json" ? new TextEncoder().encode(exportToJson(bytes)) : bytes;
}

async function write(invocation: Invocation, file: string, bytes: Uint8Array): Promise<void> {
  await writeOutput(invocation, file, bytes);
  invocation.io.stdout.write(`${bytes.length} bytes written to ${file}\n`);
}

/** The output file: `-o FILE`, or the positional argument at index `place`. */
function outputFile(invocation: Invocation, place: number): string {
  const given = [invocation.value("output"), invocation.arguments[place]].filter((file) => file !== undefined);
  const [file] = given;
  if (file === undefined) throw new CliUsageError("CLI_MISSING_FLAG", "-o FILE says where to write the export");
  if (given.length > 1)
    throw new CliValueError(`--output: the export is written to one file, got ${given.join(" and ")}`);
  return file;
}

async function exportChain(invocation: Invocation): Promise<void> {
  const file = outputFile(invocation, 0);
  const format = (invocation.value("format") ?? "cbor") as ExportFormat;
  const heights = { least: 1, most: Number.MAX_SAFE_INTEGER };
  const from = numberFlag(invocation, "from", heights);
  const to = numberFlag(invocation, "to", heights);
  const part = { ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) };
  return withNode(invocation, async (node) => {
    const bytes = await node.chainExport({ signed: true, ...part });
    await write(invocation, file, encoded(bytes, format));
    const { cluster } = await node.identity();
    const rest = (from ?? 1) > 1 ? "--from CHECKPOINT, or --trust KEY" : `--cluster ${cluster}`;
    invocation.io.stdout.write(`verify with: revoada chain verify ${shellWord(file)} ${rest}\n`);
  });
}

/** `revoada chain export`. */
export const chainExportCommand: CommandSpec = {
  path: ["chain", "export"],
  summary: "export the chain to a signed file that can be verified offline",
  arguments: [{ name: "FILE", required: false, completes: "file" }],
  details: [
    "The signature identifies the exporting node and the time on its clock, and detects later changes or truncation.",
    "It does not prove that the node included the newest blocks: compare with a later export for that.",
    "",
    "With --from the file begins with a checkpoint at or below that height and verifies with --from or --trust. With --to it ends with the command of that",
    "height.",
  ],
  flags: [
    formatFlag,
    { name: "from", value: "HEIGHT", summary: "the first block to include (default: genesis)" },
    { name: "to", value: "HEIGHT", summary: "the last block to include (default: the head)" },
    fileFlag,
    dataDirectoryFlag,
  ],
  examples: [
    { command: "revoada chain export -o may.chain", meaning: "then: revoada chain verify may.chain --cluster ID" },
    {
      command: "revoada chain export --format json --from 900 -o late.json",
      meaning: "recent blocks, in readable form",
    },
  ],
  run: exportChain,
};

/** `revoada chain convert`. */
export const chainConvertCommand: CommandSpec = {
  path: ["chain", "convert"],
  summary: "convert a signed export between CBOR and JSON",
  arguments: [{ name: "FILE", required: true, completes: "file" }],
  details: ["The signature stays valid. Conversion does not verify the file: use revoada chain verify."],
  flags: [formatFlag, fileFlag],
  examples: [
    {
      command: "revoada chain convert may.chain --format json -o may.json",
      meaning: "to read or grep",
    },
    { command: "revoada chain convert may.json --format cbor -o may.chain", meaning: "restores the original bytes" },
  ],
  run: async (invocation) => {
    const [file = ""] = invocation.arguments;
    const target = outputFile(invocation, 1);
    const format = invocation.value("format");
    if (format === undefined) throw new CliUsageError("CLI_MISSING_FLAG", "chain convert needs --format cbor or json");
    const bytes = await readEvidence(invocation, file);
    const form = exportForm(bytes);
    if (form === undefined) throw new CliValueError(`${file} is not a signed export, see revoada chain export`);
    const cbor = form === "json" ? exportFromJson(bytes) : bytes;
    // Converts in both directions, so that an invalid file is refused instead of copied.
    const json = exportToJson(cbor);
    await write(invocation, target, format === "json" ? new TextEncoder().encode(json) : cbor);
  },
};
