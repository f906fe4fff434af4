import { hash } from "node:crypto";
import type { Random } from "@revoada/fabric";
import type { Moment } from "../core/controllers/plan.ts";
import { nameLetter } from "../helpers/canonical.ts";
import { uuidOf } from "../helpers/uuid.ts";
import { nextTime } from "./next-time.ts";

/** What the pure controllers get from outside for one pass. */
export function momentOf(wallMs: number, monotonicMs: number, random: Random): Moment {
  return {
    wallMs,
    monotonicMs,
    uid: () => uuidOf(random.bytes(16)),
    nextTime,
    sha256: (text) => hash("sha256", text),
    suffix: () => Array.from({ length: 5 }, () => nameLetter(random.float())).join(""),
  };
}
