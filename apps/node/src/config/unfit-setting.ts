import { describeValue } from "@revoada/fabric/internal";

/** An invalid setting value. The caller adds its source to the message. */
export class UnfitSetting extends Error {
  constructor(expected: string, value: unknown) {
    super(`expected ${expected}, got ${describeValue(value)}`);
  }
}
