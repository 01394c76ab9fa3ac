import { settingsQuery } from './postgres-setup.ts';

/** `$1` are the users, `$2` is the owner. Subscribers of logical replication get no roles, and do not count as replicas. */
export const rolesQuery = `
  SELECT r.rolname AS name, r.rolcanlogin AS enabled, shobj_description(r.oid, 'pg_authid') AS comment,
    coalesce((SELECT pg_has_role(r.oid, oid, 'MEMBER') FROM pg_roles WHERE rolname = $2), false) AS "isMember",
    me.rolsuper OR (me.rolcreaterole AND NOT r.rolsuper AND (current_setting('server_version_num')::int < 160000
      OR pg_has_role(r.oid, 'MEMBER WITH ADMIN OPTION'))) AS "mayAlter",
    pg_is_in_recovery() AS "isReplica",
    (SELECT count(*)::int FROM pg_stat_replication WHERE NOT EXISTS (
      SELECT FROM pg_replication_slots WHERE active_pid = pid AND slot_type = 'logical')) AS replicas
  FROM pg_roles r, pg_roles me WHERE r.rolname = ANY($1) AND me.rolname = current_user`;

export type RoleRow = { readonly name: string; readonly comment: string | null; readonly replicas: number } & Readonly<
  Record<'enabled' | 'isMember' | 'mayAlter' | 'isReplica', boolean>
>;

/** `$1` are the users. */
export const connectionsQuery = 'SELECT usename AS name, count(*)::int FROM pg_stat_activity WHERE usename = ANY($1) GROUP BY 1';

/** The settings that the role `$1` has in this database, and that `$2` lacks. With `$3`, also those with another value. */
export const lostSettingsQuery = `
  WITH effective AS (SELECT DISTINCT ON (role, name) role, name, value FROM (${settingsQuery}) s
    WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())) ORDER BY role, name, setdatabase DESC)
  SELECT name FROM effective present WHERE role = $1 AND NOT EXISTS (
    SELECT FROM effective WHERE role = $2 AND name = present.name AND (value = present.value OR NOT $3)) ORDER BY name`;

/** Up to `$2` objects in this database that belong to the role `$1`, and that `REASSIGN OWNED` would move. */
export const ownedQuery = `
  SELECT pg_describe_object(classid, objid, objsubid) AS name FROM pg_shdepend
  WHERE deptype = 'o' AND pg_get_userbyid(refobjid) = $1 AND dbid = (SELECT oid FROM pg_database WHERE datname = current_database())
    AND classid NOT IN ('pg_default_acl'::regclass, 'pg_user_mapping'::regclass) ORDER BY objid LIMIT $2`;
