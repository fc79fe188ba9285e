/**
 * The queries with which a conversion reads the catalog of an embedded Postgres. The migrations cannot create the same
 * objects again, because the projector adds tables and indexes as it goes, and the folder may have an older schema.
 * PGlite's pg_dump is no alternative, because it is tied to one release of PGlite.
 */

/** FirstNormalObjectId in access/transam.h. The objects below it belong to Postgres. */
const FIRST_OID = 16_384;

const RELATIONS = `(SELECT *, oid::regclass AS name FROM pg_class
                     WHERE oid >= ${FIRST_OID} AND relnamespace <> 'pg_toast'::regnamespace)`;
const OPTIONS = `coalesce(' WITH (' || array_to_string(c.reloptions, ', ') || ')', '')`;

/** The tables that store rows. */
export const TABLES_SQL = `SELECT name FROM ${RELATIONS} c WHERE relkind = 'r' ORDER BY oid`;

/** The number of pages of a table, and the columns that COPY accepts for it. */
export const TABLE_SHAPE_SQL = `
  SELECT pg_relation_size($1::text::regclass) / 8192, string_agg(quote_ident(attname), ', ' ORDER BY attnum)
    FROM pg_attribute WHERE attrelid = $1::text::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = ''`;

const COLUMNS = `
  SELECT string_agg(concat(quote_ident(attname), ' ', format_type(atttypid, atttypmod),
                           ' COLLATE ' || nullif(attcollation, 0)::regcollation,
                           CASE attgenerated WHEN '' THEN ' DEFAULT ' || pg_get_expr(adbin, adrelid)
                             ELSE concat(' GENERATED ALWAYS AS (', pg_get_expr(adbin, adrelid), ')',
                                         CASE attgenerated WHEN 's' THEN ' STORED' END) END,
                           CASE WHEN attnotnull THEN ' NOT NULL' END), ', ' ORDER BY attnum)
    FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
   WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped`;

/** The statements that create schemas, routines, tables, constraints, indexes, views, comments and public privileges. */
export const DEFINITIONS_SQL = `
  SELECT statement FROM (
    SELECT 1 AS step, oid, format('CREATE SCHEMA %I', nspname) AS statement
      FROM pg_namespace WHERE oid >= ${FIRST_OID} AND nspname !~ '^pg_'
    UNION ALL
    SELECT 2, oid, concat('CREATE ', CASE relpersistence WHEN 'u' THEN 'UNLOGGED ' END, 'TABLE ', name, ' (', (${COLUMNS}), ')',
                          ' PARTITION BY ' || pg_get_partkeydef(oid), ${OPTIONS})
      FROM ${RELATIONS} c WHERE relkind IN ('r', 'p')
    UNION ALL
    SELECT 3, oid, pg_get_functiondef(oid) FROM pg_proc WHERE oid >= ${FIRST_OID} AND prokind IN ('f', 'p')
    UNION ALL
    SELECT CASE contype WHEN 'f' THEN 7 ELSE 4 END, oid,
           format('ALTER TABLE %s ADD CONSTRAINT %I %s', conrelid::regclass, conname, pg_get_constraintdef(oid))
      FROM pg_constraint
     WHERE conrelid >= ${FIRST_OID} AND contype IN ('c', 'p', 'u', 'x', 'f') AND (contype <> 'f' OR conparentid = 0)
    UNION ALL
    SELECT 5, oid, replace(pg_get_indexdef(oid), ' ON ONLY ', ' ON ') FROM ${RELATIONS} c
     WHERE relkind IN ('i', 'I') AND NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = c.oid AND contype <> 'f')
    UNION ALL
    SELECT 6, oid, format('ALTER TABLE %s ATTACH PARTITION %s %s', inhparent::regclass, name, pg_get_expr(relpartbound, oid))
      FROM ${RELATIONS} c JOIN pg_inherits ON inhrelid = oid WHERE relpartbound IS NOT NULL
    UNION ALL
    SELECT 7, oid, format('ALTER TABLE %s REPLICA IDENTITY %s', name, CASE relreplident WHEN 'f' THEN 'FULL' WHEN 'n' THEN 'NOTHING'
             ELSE (SELECT 'USING INDEX ' || quote_ident(i.relname) FROM pg_index JOIN pg_class i ON i.oid = indexrelid
                    WHERE indrelid = c.oid AND indisreplident) END)
      FROM ${RELATIONS} c WHERE relkind IN ('r', 'p') AND relreplident <> 'd'
    UNION ALL
    SELECT 8, oid, concat('CREATE VIEW ', name, ${OPTIONS}, ' AS ', pg_get_viewdef(oid)) FROM ${RELATIONS} c WHERE relkind = 'v'
    UNION ALL
    SELECT 9, objoid, format('COMMENT ON %s %s IS %L', regexp_replace(type, '.* (column|constraint)', '\\1'), identity, description)
      FROM pg_description, pg_identify_object(classoid, objoid, objsubid) WHERE objoid >= ${FIRST_OID}
    UNION ALL
    SELECT 9, oid, format('GRANT EXECUTE ON ROUTINE %s TO PUBLIC', oid::regprocedure)
      FROM pg_proc, aclexplode(proacl) WHERE oid >= ${FIRST_OID} AND grantee = 0
    UNION ALL
    SELECT 9, oid, format('GRANT %s ON %s TO PUBLIC', privilege_type, name) FROM ${RELATIONS} c, aclexplode(relacl) WHERE grantee = 0
  ) definitions ORDER BY step, oid`;

/**
 * A line for every object and its properties, also for the kinds that {@link DEFINITIONS_SQL} does not create. The node
 * has none of those, but somebody may have added one with PGlite. Internal objects and NOT NULL constraints are left out,
 * because Postgres chooses their names.
 */
export const INVENTORY_SQL = `
  SELECT DISTINCT type || ' ' || identity FROM pg_depend d, pg_identify_object(classid, objid, 0)
   WHERE objid >= ${FIRST_OID} AND schema IS DISTINCT FROM 'pg_toast'
     AND NOT EXISTS (SELECT FROM pg_depend i WHERE (i.classid, i.objid, i.objsubid, i.deptype) = (d.classid, d.objid, 0, 'i'))
     AND NOT (classid = 'pg_constraint'::regclass AND objid IN (SELECT oid FROM pg_constraint WHERE contype = 'n'))
  UNION ALL SELECT concat('schema ', nspname, ' with the privileges ' || nspacl::text) FROM pg_namespace WHERE nspname !~ '^pg_'
  UNION ALL SELECT 'role ' || rolname FROM pg_roles WHERE oid >= ${FIRST_OID}
  UNION ALL SELECT 'database ' || datname FROM pg_database
  UNION ALL SELECT 'setting ' || unnest(setconfig) FROM pg_db_role_setting
  UNION ALL SELECT 'large object ' || oid FROM pg_largeobject_metadata
  UNION ALL SELECT format('privileges %s of %s', proacl, oid::regprocedure) FROM pg_proc WHERE oid >= ${FIRST_OID} AND proacl IS NOT NULL
  UNION ALL SELECT format('parent %s of %s', inhparent::regclass, inhrelid::regclass) FROM pg_inherits
  UNION ALL
  SELECT format('properties %s of %s', (relkind, relpersistence, relacl, relrowsecurity, reloptions, pg_get_expr(relpartbound, oid)), name)
    FROM ${RELATIONS} c
  UNION ALL
  SELECT format('properties %s of the column %s.%I', (format_type(atttypid, atttypmod), attcollation::regcollation, attnotnull,
                attidentity, attgenerated, attacl, attstorage), name, attname)
    FROM ${RELATIONS} c JOIN pg_attribute ON attrelid = oid WHERE relkind IN ('r', 'p', 'v') AND attnum > 0 AND NOT attisdropped`;
