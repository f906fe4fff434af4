import { PlainFault } from "../plain.ts";

/** A syntax error and its offset. */
export class YamlFault extends PlainFault {
  readonly offset: number;

  constructor(message: string, offset: number) {
    super(message);
    this.offset = offset;
  }
}
