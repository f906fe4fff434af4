/** Lines of the systemd unit that only earlier releases wrote. */
export const retiredLines: readonly string[] = ["After=network-online.target"];
