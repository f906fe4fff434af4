import { FabricError } from "@revoada/fabric";

/** A refused request. Clients match on Nomad's messages, so these keep its wording and capitalization. */
export class ApiError extends FabricError {
  readonly status: number;

  constructor(status: number, message: string) {
    super("NOMAD_REQUEST_REFUSED", message);
    this.status = status;
  }
}

/** Throws an {@link ApiError}. Nomad answers 400 for a malformed request and 500 for one that fails validation. */
export function fail(status: number, message: string): never {
  throw new ApiError(status, message);
}

const maxListed = 100;

/** As many messages as one answer lists. */
export function listed(messages: readonly string[]): readonly string[] {
  const rest = messages.length - maxListed;
  return rest > 0 ? [...messages.slice(0, maxListed), `and ${rest} more`] : messages;
}

/** Joins messages in the list format of Nomad's errors. */
export function errorList(messages: readonly string[]): string {
  const count = messages.length === 1 ? "1 error" : `${messages.length} errors`;
  const lines = listed(messages).map((message) => `\t* ${message}\n`);
  return `${count} occurred:\n${lines.join("")}\n`;
}

export function quote(text: string): string {
  return JSON.stringify(text);
}
