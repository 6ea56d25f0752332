package dbstate

import "github.com/windtunnel/windtunnel/internal/abi/control"

// Catalog returns what the host needs to decide which statements conflict.
func (r *Reader) Catalog() *control.Catalog { return r.db.catalog(r) }

// queryCatalog runs SQL queries and builds a catalog from their results. The first result is the default isolation
// level. Each row of the other results is a control.Definition: a name, a kind of use, and the SQL that names the
// further tables which that use touches. In place of that SQL, "execute" means that it is not known. The use "coupled"
// marks a table in which an update may change columns that it does not name.
func (r *Reader) queryCatalog(sql string) *control.Catalog {
	results := r.query(sql)
	catalog := &control.Catalog{Isolation: results[0].Values[0][0]}
	for _, result := range results[1:] {
		for _, row := range result.Values {
			d := control.Definition{Name: row[0], Use: control.Use(row[1]), Source: row[2]}
			catalog.Definitions = append(catalog.Definitions, d)
		}
	}
	return catalog
}

// catalog reads the system tables of PostgreSQL. Objects that users have created have an OID of at least 16384.

func (postgresDialect) catalog(r *Reader) *control.Catalog {
	sql := `SELECT CASE WHEN EXISTS (SELECT FROM pg_db_role_setting WHERE setconfig::text LIKE '%isolation%') THEN ''
			ELSE current_setting('default_transaction_isolation') END;
		SELECT relname, 'table', '' FROM pg_class WHERE oid >= '16384' AND relkind IN ('r', 'p', 'm', 'f');
		SELECT relname, 'view', pg_get_viewdef(oid) FROM pg_class WHERE oid >= '16384' AND relkind = 'v';
		SELECT proname, 'use', CASE WHEN prosrc <> '' AND lanname IN ('sql', 'plpgsql') THEN prosrc ELSE 'execute' END
			FROM pg_proc p JOIN pg_language l ON l.oid = prolang
			WHERE p.oid >= '16384' AND lanname NOT IN ('c', 'internal');
		SELECT relname, use, source FROM pg_class JOIN (
			SELECT tgrelid, 'write', tgfoid::regproc::text FROM pg_trigger WHERE NOT tgisinternal
			UNION ALL SELECT ev_class, 'write', 'execute' FROM pg_rewrite WHERE ev_type <> '1'
			UNION ALL SELECT inhrelid, 'view', inhparent::regclass::text FROM pg_inherits
			UNION ALL SELECT inhparent, 'view', inhrelid::regclass::text FROM pg_inherits
			UNION ALL SELECT polrelid, 'use', concat(pg_get_expr(polqual, polrelid), ' ',
				pg_get_expr(polwithcheck, polrelid)) FROM pg_policy
			UNION ALL SELECT adrelid, 'write', replace(pg_get_expr(adbin, adrelid), 'nextval', '') FROM pg_attrdef
			UNION ALL SELECT conrelid, 'write', pg_get_expr(conbin, conrelid) FROM pg_constraint
				WHERE contype = 'c' AND conrelid >= '16384'
			UNION ALL SELECT conrelid, 'refers', confrelid::regclass::text FROM pg_constraint WHERE contype = 'f'
			UNION ALL SELECT confrelid, 'update', concat(CASE WHEN confupdtype NOT IN ('a', 'r') THEN 'update ' END,
				conrelid::regclass) FROM pg_constraint WHERE contype = 'f'
			UNION ALL SELECT confrelid, 'delete', concat(CASE WHEN confdeltype NOT IN ('a', 'r') THEN 'update delete '
				END, conrelid::regclass) FROM pg_constraint WHERE contype = 'f'
			UNION ALL SELECT attrelid, 'column', string_agg(attname, ' ') FROM pg_attribute
				WHERE attrelid >= '16384' AND attnum > '0' AND NOT attisdropped
					AND attrelid IN (SELECT oid FROM pg_class WHERE relkind = 'r') GROUP BY attrelid
			UNION ALL SELECT indrelid, 'key', attname::text FROM pg_index JOIN pg_attribute
				ON attrelid = indrelid AND attnum = ANY (indkey) WHERE indisunique AND indrelid >= '16384'
			UNION ALL SELECT attrelid, 'coupled', '' FROM pg_attribute WHERE attrelid >= '16384' AND attgenerated <> ''
			UNION ALL SELECT tgrelid, 'coupled', '' FROM pg_trigger WHERE NOT tgisinternal
		) definitions (id, use, source) ON id = oid WHERE oid >= '16384'`
	return r.queryCatalog(sql)
}

// catalog reads the information schema of MySQL or MariaDB. Only InnoDB tables have transactions, so a write to any
// other table counts as SQL that is not known.
func (mysqlDialect) catalog(r *Reader) *control.Catalog {
	sql := `/*!80003 SET @level = @@GLOBAL.transaction_isolation */ /*M! SET @level = @@GLOBAL.tx_isolation */;
		SELECT LOWER(REPLACE(@level, '-', ' '));
		SELECT table_name, 'table', '' FROM information_schema.tables WHERE` + userDatabases + `;
		SELECT table_name, IF(table_type = 'SEQUENCE', 'use', 'write'), 'execute' FROM information_schema.tables
			WHERE (engine <> 'InnoDB' OR table_type = 'SEQUENCE') AND` + userDatabases + `;
		SELECT table_name, 'view', view_definition FROM information_schema.views WHERE` + userDatabases + `;
		SELECT routine_name, 'use', IFNULL(routine_definition, 'execute') FROM information_schema.routines
			WHERE routine_schema NOT IN ('mysql', 'sys');
		SELECT event_object_table, 'write', action_statement FROM information_schema.triggers
			WHERE event_object_schema NOT IN ('mysql', 'sys');
		SELECT table_name, 'write', referenced_table_name FROM information_schema.referential_constraints;
		SELECT referenced_table_name, 'update', CONCAT(IF(update_rule IN ('RESTRICT', 'NO ACTION'), '', 'update '),
			table_name) FROM information_schema.referential_constraints;
		SELECT referenced_table_name, 'delete', CONCAT(IF(delete_rule IN ('RESTRICT', 'NO ACTION'), '',
			'update delete '), table_name) FROM information_schema.referential_constraints;
		SELECT table_name, 'column', column_name FROM information_schema.columns WHERE` + userDatabases + `;
		SELECT table_name, 'key', column_name FROM information_schema.statistics
			WHERE column_name IS NOT NULL AND` + userDatabases + `;
		SELECT table_name, 'coupled', '' FROM information_schema.columns
			WHERE (extra LIKE '%on update%' OR generation_expression <> '') AND` + userDatabases + `;
		SELECT table_name, 'coupled', '' FROM information_schema.tables
			WHERE table_type <> 'BASE TABLE' AND` + userDatabases + `;
		SELECT event_object_table, 'coupled', '' FROM information_schema.triggers`
	return r.queryCatalog(sql)
}
