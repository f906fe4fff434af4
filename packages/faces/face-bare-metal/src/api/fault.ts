export const faultCodes = {
  UNKNOWN_METHOD: 1,
  INCORRECT_PARAMETERS: 2,
  BAD_ARGUMENTS: 3,
  SIGNATURE_UNSUPPORTED: 4,
  BAD_NAME: 10,
  BAD_SIGNAL: 11,
  NO_FILE: 20,
  NOT_EXECUTABLE: 21,
  FAILED: 30,
  ABNORMAL_TERMINATION: 40,
  SPAWN_ERROR: 50,
  ALREADY_STARTED: 60,
  NOT_RUNNING: 70,
  SUCCESS: 80,
  ALREADY_ADDED: 90,
  STILL_RUNNING: 91,
  CANT_REREAD: 92,
} as const;

/** An error of supervisord's API. */
export class Fault extends Error {
  readonly faultCode: number;
  readonly code: keyof typeof faultCodes;

  constructor(name: keyof typeof faultCodes, detail?: string) {
    super(detail === undefined ? name : `${name}: ${detail}`);
    this.code = name;
    this.faultCode = faultCodes[name];
  }
}

/** Errors of the cluster, such as a lost quorum, are reported as FAILED. */
export function faultOf(error: unknown): { readonly faultCode: number; readonly faultString: string } {
  const { faultCode, message } = error instanceof Fault ? error : new Fault("FAILED", (error as Error).message);
  return { faultCode, faultString: message };
}
