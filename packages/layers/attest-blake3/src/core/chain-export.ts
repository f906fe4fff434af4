import type { ClusterId, Identity, NodeId, SignatureVerifier } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { CanonicalValue } from "./canonical-value.ts";
import { copyBytes, encodeCanonical } from "./canonical.ts";
import { type ChainRecord, type ChainRecordKind, maxBytesOf } from "./chain-file.ts";
import { decodingAt, refuse } from "./faults.ts";
import { domainOf, FieldList, openRecord } from "./fields.ts";
import { hashBytes, idBytes } from "./hash.ts";
import { isSigned } from "./is-signed.ts";
import { maxExportBytes, maxExportRecords } from "./limits.ts";
import { signatureLength } from "./signed.ts";

/**
 * A signed export of a chain, a canonical CBOR list: domain, cluster, exporter, time, first and last height, records, signature. The signature covers
 * the hash of all bytes before it. The blocks are verified by themselves; the signature shows who exported the file and when, and that it is
 * complete.
 */
export interface ChainExport {
  readonly clusterId: ClusterId;
  readonly exporter: NodeId;
  /** Milliseconds since the epoch, on the exporter's clock. */
  readonly exportedMs: number;
  /** Heights of the first and last block. Without blocks, `to` is `from - 1`. */
  readonly from: number;
  readonly to: number;
  readonly records: readonly ChainRecord[];
  readonly signature: Uint8Array;
}

/** The record types of a chain. */
export const recordKinds: readonly ChainRecordKind[] = ["genesis", "block", "seal", "cosignature", "checkpoint", "hop"];
/** The signature is the last item: a head of two bytes and 64 more. */
const signatureItemLength = 2 + signatureLength;

/** The statement that the exporter signs: the domain and the hash of all bytes before the signature. */
function exportStatement(file: Uint8Array): Uint8Array {
  return encodeCanonical([
    domainOf("export-statement"),
    hashBytes(file.subarray(0, file.length - signatureItemLength)),
  ]);
}

/** The bytes of an export with this signature. Throws `ATTEST_NOT_CANONICAL`. */
export function encodeExport(parts: ChainExport): Uint8Array {
  return encodeCanonical([
    domainOf("export"),
    idBytes(parts.clusterId, 32),
    idBytes(parts.exporter, 32),
    parts.exportedMs,
    parts.from,
    parts.to,
    parts.records.map(({ kind, bytes }) => [kind, bytes]),
    parts.signature,
  ]);
}

/** Signs an export. Its exporter is `identity`. */
export function signExport(parts: Omit<ChainExport, "signature" | "exporter">, identity: Identity): Uint8Array {
  const file = encodeExport({ ...parts, exporter: identity.id, signature: new Uint8Array(signatureLength) });
  // Validate before signing.
  readExport(file);
  file.set(identity.sign(exportStatement(file)), file.length - signatureLength);
  return file;
}

const listOfEight = 0x88;

/** True if bytes begin as an export of any version does. */
export function beginsAsExport(bytes: Uint8Array): boolean {
  const prefix = "revoada/export/";
  // A head of the list, a head of the text: one byte each.
  if (bytes[0] !== listOfEight) return false;
  for (let index = 0; index < prefix.length; index += 1)
    if (bytes[index + 2] !== prefix.charCodeAt(index)) return false;
  return true;
}

/** Decodes an export. {@link checkExport} checks its signature, and a replay its records. Throws `CHAIN_INVALID`. */
export function readExport(bytes: Uint8Array): ChainExport {
  return decodingAt(0, "malformed", () => {
    const fields = openRecord(bytes, "export", { maxBytes: maxExportBytes });
    const parts = {
      clusterId: fields.id<ClusterId>("clusterId", 32),
      exporter: fields.id<NodeId>("exporter", 32),
      exportedMs: fields.counter("exportedMs"),
      from: fields.counter("from", 1),
      to: fields.counter("to"),
      records: fields.list("records", { least: 1, most: maxExportRecords }).map(readRecord),
      signature: copyBytes(fields.view("signature", { least: signatureLength, most: signatureLength })),
    };
    fields.finish();
    return parts;
  });
}

function readRecord(value: CanonicalValue, index: number): ChainRecord {
  const fields = new FieldList(value, `export.records[${index}]`);
  const kind = fields.oneOf("kind", recordKinds);
  const bytes = fields.view("bytes", { least: 1, most: maxBytesOf[kind] });
  fields.finish();
  return { kind, bytes };
}

/** Refuses with `bad-export` unless the export bears the signature of its exporter. */
export function checkExport(
  file: Uint8Array,
  { exporter, signature, to }: ChainExport,
  verifier: SignatureVerifier,
): void {
  if (isSigned(verifier, exporter, exportStatement(file), signature)) return;
  refuse("bad-export", to, `the file was changed after ${shortId(exporter)} exported it: the signature is wrong`);
}
