/** Vault and its libraries must not look for updates, a cloud or a desktop. It sends no telemetry unless that is configured. */
export const offlineVault = {
  CHECKPOINT_DISABLE: '1',
  AWS_EC2_METADATA_DISABLED: 'true',
  SNOWFLAKE_DISABLE_PLATFORM_DETECTION: 'true',
  DBUS_SESSION_BUS_ADDRESS: 'disabled:',
} as const;
