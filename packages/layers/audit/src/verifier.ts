import { InvalidValueError } from "@revoada/fabric";
import { hashOf, type Head, type Line, parseHead, parseLine, type Position } from "./chain.ts";
import { hasZeros, type Hole, parseHoles } from "./holes.ts";
import { signerOf } from "./key.ts";
import { type AuditRecord, isGap, parseAuditRecord } from "./record.ts";

/** What the reader knows from another source than the log. */
export interface AuditTrust {
  /** One of these keys must have signed last. It vouches for the keys that it replaced. */
  readonly keys: readonly string[];
  /** Earlier values of `anchor`, which the log must still hold. */
  readonly anchors?: readonly string[];
}

/** The result of a verification. */
export interface AuditVerdict {
  /** True if there is no problem. It says nothing of what is `unproven`. */
  readonly ok: boolean;
  /** Evidence of a change; at most 100. */
  readonly problems: readonly string[];
  /** What could have been changed unnoticed. */
  readonly unproven: readonly string[];
  /** Where the writer itself lost calls. */
  readonly gaps: readonly AuditRecord[];
  readonly calls: number;
  readonly firstSeq: number;
  readonly lastSeq: number;
  /** The last seal. `stop` means that the log was closed there. */
  readonly seal?:
    | { readonly kind: string; readonly time: string; readonly key: string; readonly anchor: string }
    | undefined;
}

const maxProblems = 100;

const span = (from: number, to: number): string => (from === to ? `record ${from} is` : `records ${from} to ${to} are`);

function parseAnchor(text: string): Position {
  const [, seq, hash] = /^([1-9]\d{0,14}):([\w-]{43})$/.exec(text) ?? [];
  if (hash === undefined) throw new InvalidValueError("anchor", text, "SEQ:HASH, as the log reported it");
  return { seq: Number(seq), hash };
}

/** Consecutive lines that have zeros. */
interface Zeros {
  readonly place: string;
  /** The line before them, unless they begin the log. */
  readonly last: Position | undefined;
  /** The number of the line after them, unless they end the log. */
  before?: number;
}

/** Checks a log line by line. */
export class Verifier {
  readonly #keys: readonly string[];
  readonly #head: Head | undefined;
  readonly #anchors: (Position & { readonly source: string })[];
  readonly #problems: string[] = [];
  readonly #unproven: string[] = [];
  readonly #gaps: AuditRecord[] = [];
  /** Each change of the key, with the keys that the new one vouches for. */
  readonly #signers: { readonly key: string; readonly place: string; readonly former: readonly unknown[] }[] = [];
  readonly #zeros: Zeros[] = [];
  /** The holes that starts have signed, by the line after each. */
  readonly #signedHoles = new Map<number, Hole>();
  /** Set from a line with zeros to the next whole one. */
  #openZeros: Zeros | undefined;
  #last: (Position & { readonly place: string }) | undefined;
  #seal: AuditVerdict["seal"];
  #sealedSeq = 0;
  #firstSeq = 0;
  #calls = 0;

  /** `head` is as in `AuditSinkState`. */
  constructor({ keys, anchors = [] }: AuditTrust, head: string | undefined) {
    this.#keys = keys;
    this.#head = parseHead(head ?? "");
    this.#anchors = anchors.map((text) => ({ ...parseAnchor(text), source: "the anchor" }));
    if (this.#head !== undefined) this.#anchors.push({ ...this.#head, source: "the head" });
    else if (head === undefined) this.#unproven.push("there is no head, so the beginning or the end may be cut off");
    else
      this.problem(`the head ${head === "" ? "is missing" : "was changed"}: the beginning or the end may be cut off`);
  }

  problem(text: string): void {
    if (this.#problems.length < maxProblems) this.#problems.push(text);
  }

  note(text: string): void {
    this.#unproven.push(text);
  }

  add(text: string, place: string): void {
    if (hasZeros(text)) return this.#addZeros(place);
    const line = parseLine(text);
    if (line === undefined) return this.problem(`${place}: not a record`);
    const { seq } = line;
    const hash = hashOf(text);
    this.#checkLink(line, place);
    if (this.#openZeros !== undefined) this.#openZeros.before = seq;
    this.#openZeros = undefined;
    for (const anchor of this.#anchors)
      if (anchor.seq === seq && anchor.hash !== hash)
        this.problem(`${place}: record ${seq} does not match ${anchor.source}: the log was changed here or earlier`);
    this.#last = { seq, hash, place };
    if ("seal" in line) return this.#checkSeal(line, text, place);
    const record = parseAuditRecord(line);
    if (record === undefined) this.problem(`${place}: not a record`);
    else if (isGap(record)) this.#gaps.push(record);
    else this.#calls += 1;
  }

  finish(): AuditVerdict {
    for (const zeros of this.#zeros) this.#checkZeros(zeros);
    const firstSeq = this.#firstSeq;
    const lastSeq = this.#last?.seq ?? 0;
    if (this.#seal === undefined) this.problem("no record is signed");
    this.#checkSigners();
    if (this.#head !== undefined && firstSeq > this.#head.first)
      this.problem(`${span(this.#head.first, firstSeq - 1)} missing at the beginning`);
    for (const { seq, source } of this.#anchors) {
      if (seq > lastSeq) this.problem(`${span(lastSeq + 1, seq)} missing at the end, according to ${source}`);
      // Whoever has the key could otherwise escape every anchor by claiming a later beginning.
      if (seq < firstSeq) this.problem(`${source} cannot be checked: the log no longer has record ${seq}`);
    }
    if (lastSeq > this.#sealedSeq) this.note(`${span(this.#sealedSeq + 1, lastSeq)} not signed yet`);
    if (this.#seal?.kind !== "stop") this.note("the log was not closed, so records after the last seal may be missing");
    const problems = this.#problems;
    const unproven = this.#unproven;
    const gaps = this.#gaps;
    return {
      ok: problems.length === 0,
      problems,
      unproven,
      gaps,
      calls: this.#calls,
      firstSeq,
      lastSeq,
      seal: this.#seal,
    };
  }

  #addZeros(place: string): void {
    if (this.#openZeros !== undefined) return;
    this.#openZeros = { place, last: this.#last };
    this.#zeros.push(this.#openZeros);
  }

  /** A power cut explains zeros after the head, and those that a start has found there. */
  #checkZeros({ place, last, before = 0 }: Zeros): void {
    const signed = this.#signedHoles.get(before);
    let after: number;
    if (signed !== undefined && (last === undefined || last.hash === signed.hash)) after = signed.after;
    else if (last !== undefined && this.#head !== undefined && last.seq >= this.#head.seq) after = last.seq;
    else return this.problem(`${place}: signed records were overwritten with zeros, or changed just before them`);
    if (last === undefined) this.#firstSeq = after + 1;
    const lost = before > after + 1 ? span(after + 1, before - 1) : `records after ${after} are`;
    this.note(`${place}: ${lost} zeros, as a power cut leaves what was not synced`);
    for (const { seq, source } of this.#anchors)
      if (seq > after && seq < before) this.problem(`${place}: record ${seq} was synced, according to ${source}`);
  }

  #checkLink(line: Line, place: string): void {
    const { seq } = line;
    const last = this.#last;
    if (last === undefined) [this.#firstSeq, this.#sealedSeq] = [seq, seq - 1];
    else if (seq <= last.seq) this.problem(`${place}: record ${seq} is out of order, after ${last.seq}`);
    else if (seq > last.seq + 1 && this.#openZeros !== undefined) return;
    else if (seq > last.seq + 1) this.problem(`${place}: ${span(last.seq + 1, seq - 1)} missing before this line`);
    else if (line["prev"] !== last.hash)
      this.problem(`${last.place}: record ${last.seq} was changed, or its hash in the next line`);
    else if (this.#seal?.kind === "stop" && this.#sealedSeq === last.seq && line["seal"] !== "start")
      this.problem(`${place}: record ${seq} was added after the log was closed`);
  }

  #checkSeal(line: Line, text: string, place: string): void {
    const { seq, seal: kind, time, former, damage } = line;
    const key = signerOf("seal", text);
    if (
      key === undefined ||
      !/^[a-z]+ [\d.:TZ-]+$/.test([kind, time].filter((one) => typeof one === "string").join(" "))
    )
      return this.problem(`${place}: the signature of seal ${seq} is wrong`);
    if (key !== this.#seal?.key) this.#signers.push({ key, place, former: Array.isArray(former) ? former : [] });
    for (const hole of parseHoles(line["holes"])) this.#signedHoles.set(hole.before, hole);
    if (damage !== undefined) {
      const found = damage === "head" ? "its head missing or forged" : "its end cut off or changed";
      this.problem(`${place}: the log was opened at ${String(time)} with ${found}`);
    }
    if (kind === "start" && seq - 1 > this.#sealedSeq)
      this.note(`${span(this.#sealedSeq + 1, seq - 1)} signed only as found after an unclean stop`);
    this.#sealedSeq = seq;
    this.#seal = { kind: String(kind), time: String(time), key, anchor: `${seq}:${hashOf(text)}` };
  }

  /** Trust goes back in time only: a key that was replaced may have been stolen. */
  #checkSigners(): void {
    const trusted = new Set<unknown>(this.#keys);
    for (const { key, place, former } of this.#signers.toReversed()) {
      if (trusted.has(key)) former.forEach((one) => trusted.add(one));
      else this.problem(`${place}: signed by another key, ${key}`);
    }
    const head = this.#head;
    if (head !== undefined && !this.#keys.includes(head.key))
      this.problem(`the head is signed by another key, ${head.key}`);
  }
}
