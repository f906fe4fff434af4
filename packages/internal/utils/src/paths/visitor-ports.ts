/**
 * A node does not translate its own connections from these TCP ports to port 80 or 443 of another machine, so they take a visitor's way to a floating
 * address. The ports are privileged, so the kernel gives them to no other client, and they lie below those that NFS takes.
 */
export const visitorPorts: { readonly first: number; readonly count: number } = { first: 600, count: 64 };
