import { beginsAsExport, type ChainExport, readExport } from "./chain-export.ts";
import { ChainFileReader, type ChainRecord, readChainFile } from "./chain-file.ts";
import { beginsAsJson, exportFromJson } from "./export-json.ts";

/** Yields the records of a chain in any form. Throws `CHAIN_INVALID` with the caller's height. */
export interface ChainReader {
  /** The next record, each a view; undefined after the last one. */
  next(height: number): ChainRecord | undefined;
  /** For an export: its header, and its bytes in CBOR. */
  readonly exported?: { readonly parts: ChainExport; readonly bytes: Uint8Array };
}

/** Opens a chain file, or a signed export in CBOR or JSON. Throws `CHAIN_INVALID` for anything else. */
export function openChain(bytes: Uint8Array): ChainReader {
  const file = beginsAsJson(bytes) ? exportFromJson(bytes) : bytes;
  if (!beginsAsExport(file)) return new ChainFileReader(file);
  const parts = readExport(file);
  let place = 0;
  return {
    exported: { parts, bytes: file },
    next: () => parts.records[place++],
  };
}

/** Parses the records of a chain in any format without verifying signatures. Throws `CHAIN_INVALID`. */
export function readChain(bytes: Uint8Array): readonly ChainRecord[] {
  return openChain(bytes).exported?.parts.records ?? readChainFile(bytes);
}

/** The form of a signed export, by its first bytes; undefined for a chain file and anything else. */
export function exportForm(bytes: Uint8Array): "cbor" | "json" | undefined {
  if (beginsAsExport(bytes)) return "cbor";
  return beginsAsJson(bytes) ? "json" : undefined;
}
