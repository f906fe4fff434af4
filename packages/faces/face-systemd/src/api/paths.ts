export const serviceName = "org.freedesktop.systemd1";
export const managerPath = "/org/freedesktop/systemd1";

export function escapeLabel(name: string): string {
  return name.replace(/^\d|[^A-Za-z\d]/g, (character) => `_${character.charCodeAt(0).toString(16)}`);
}

export function unescapeLabel(label: string): string {
  return label.replace(/_([\da-f]{2})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
}

export function unitPath(name: string): string {
  return `${managerPath}/unit/${escapeLabel(name)}`;
}

/** The id 0 stands for no job. */
export function jobPath(id: number): string {
  return id === 0 ? "/" : `${managerPath}/job/${id}`;
}
