import { FabricError } from "@revoada/fabric";

/** A refused call. `systemctl` derives its exit status from the D-Bus name, and scripts match the message, so both follow systemd. */
export class CallError extends FabricError {
  readonly busName: string;

  constructor(busName: string, message: string) {
    super("SYSTEMD_CALL_REFUSED", message);
    this.busName = busName;
  }
}

export function systemdError(name: string, message: string): CallError {
  return new CallError(`org.freedesktop.systemd1.${name}`, message);
}

export function busError(name: string, message: string): CallError {
  return new CallError(`org.freedesktop.DBus.Error.${name}`, message);
}
