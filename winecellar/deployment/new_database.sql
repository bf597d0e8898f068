-- The tables of a new database, as these migrations of ours leave them: 20d50ceac06a37324a0f011fed61bfbb787889701428bddff9a1af47d825ca6f
-- Written by `python -m tests.new_database`. Do not edit.
SET LOCAL search_path = '';
SET LOCAL check_function_bodies = false;

CREATE FUNCTION public.accounts_hash_sessions(most integer) RETURNS bigint
    LANGUAGE sql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
    WITH hashed AS (
        UPDATE accounts_session SET session_key = left(encode(sha256(convert_to(session_key, 'UTF8')), 'hex'), 40)
        WHERE session_key IN (
            SELECT session_key FROM accounts_session WHERE length(session_key) < 40 LIMIT most FOR UPDATE SKIP LOCKED
        )
        RETURNING 1
    )
    SELECT count(*) FROM hashed
$$;

CREATE FUNCTION public.jobs_analyze(tables regclass[]) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
DECLARE
    one regclass;
BEGIN
    FOREACH one IN ARRAY tables LOOP
        EXECUTE format('ANALYZE %s', one);
    END LOOP;
END $$;

CREATE FUNCTION public.jobs_audit_is_append_only() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION 'jobs_audit is append-only: % is refused', TG_OP USING ERRCODE = 'insufficient_privilege';
END $$;

CREATE FUNCTION public.jobs_create_month(month timestamp with time zone) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $$
DECLARE
    name text := 'jobs_message_' || to_char(month AT TIME ZONE 'UTC', 'YYYY_MM');
    role text;
BEGIN
    EXECUTE format('CREATE TABLE %I (LIKE jobs_message INCLUDING DEFAULTS INCLUDING CONSTRAINTS INCLUDING INDEXES)',
                   name);
    FOR role IN SELECT DISTINCT grantee::regrole::text FROM pg_class, aclexplode(relacl)
                WHERE oid = name::regclass AND grantee NOT IN (0, relowner) LOOP
        EXECUTE format('REVOKE ALL ON %I FROM %s', name, role);
    END LOOP;
    RETURN name;
END $$;

CREATE FUNCTION public.jobs_drop_months(older_than timestamp with time zone) RETURNS SETOF text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    SET lock_timeout TO '500ms'
    AS $_$
DECLARE
    name text;
BEGIN
    FOR name IN
        SELECT relname FROM (
            SELECT c.relname, (replace(right(c.relname, 7), '_', '-') || '-01T00:00Z')::timestamptz AS month
            FROM pg_inherits i JOIN pg_class c ON c.oid = i.inhrelid
            WHERE i.inhparent = 'jobs_message'::regclass AND c.relname ~ '^jobs_message_[0-9]{4}_[0-9]{2}$') months
        WHERE month + interval '1 month' <= least(older_than, clock_timestamp() - interval '31 days')
          AND NOT EXISTS (SELECT FROM jobs_delivery d
                          WHERE d.published_at >= month AND d.published_at < month + interval '1 month')
        ORDER BY 1
    LOOP
        EXECUTE format('DROP TABLE %I', name);
        RETURN NEXT name;
    END LOOP;
END $_$;

CREATE FUNCTION public.jobs_make_months(ahead integer) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    SET lock_timeout TO '500ms'
    AS $$
DECLARE
    month timestamptz := date_trunc('month', now(), 'UTC');
    upper timestamptz;
BEGIN
    IF ahead NOT BETWEEN 0 AND 24 THEN
        RAISE EXCEPTION 'jobs_make_months makes 0 to 24 months ahead, not %', ahead;
    END IF;
    FOR i IN 0..ahead LOOP
        upper := date_trunc('month', month + interval '32 days', 'UTC');
        IF to_regclass('jobs_message_' || to_char(month AT TIME ZONE 'UTC', 'YYYY_MM')) IS NULL
           AND NOT EXISTS (SELECT FROM jobs_message_default WHERE published_at >= month AND published_at < upper) THEN
            BEGIN
                EXECUTE format('ALTER TABLE jobs_message ATTACH PARTITION %I FOR VALUES FROM (%L) TO (%L)',
                               jobs_create_month(month), month, upper);
            EXCEPTION
                WHEN check_violation THEN NULL;  -- a message came meanwhile
                WHEN duplicate_table OR unique_violation THEN NULL;  -- another process was faster
            END;
        END IF;
        month := upper;
    END LOOP;
END $$;

CREATE FUNCTION public.jobs_move_month() RETURNS bigint
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    SET lock_timeout TO '500ms'
    AS $_$
DECLARE
    month timestamptz := date_trunc('month', (SELECT min(published_at) FROM jobs_message_default), 'UTC');
    upper timestamptz := date_trunc('month', month + interval '32 days', 'UTC');
    name text;
    moved bigint := 0;
    more bigint;
BEGIN
    IF month IS NULL THEN
        RETURN NULL;
    END IF;
    name := jobs_create_month(month);
    FOR pass IN 1..2 LOOP
        EXECUTE format('WITH moved AS (DELETE FROM jobs_message_default WHERE published_at >= $1 AND published_at < $2'
                       ' RETURNING *) INSERT INTO %I SELECT * FROM moved', name) USING month, upper;
        GET DIAGNOSTICS more = ROW_COUNT;
        moved := moved + more;
        IF pass = 1 THEN
            LOCK TABLE jobs_message_default IN ACCESS EXCLUSIVE MODE;
        END IF;
    END LOOP;
    EXECUTE format('ALTER TABLE jobs_message ATTACH PARTITION %I FOR VALUES FROM (%L) TO (%L)', name, month, upper);
    RETURN moved;
END $_$;

CREATE FUNCTION public.jobs_tally_deleted() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM jobs_tally_letters(c.fingerprint, c.hour, c.origin, -c.n, -c.open) FROM (
        SELECT fingerprint, date_trunc('hour', dead_lettered_at, 'UTC') AS hour, origin, count(*) AS n,
               count(waits_from) AS open
        FROM stale GROUP BY 1, 2, 3 ORDER BY 1, 2, 3) c;
    DELETE FROM jobs_deadletter_tally WHERE letters = 0 AND (fingerprint, hour, origin) IN
        (SELECT fingerprint, date_trunc('hour', dead_lettered_at, 'UTC'), origin FROM stale);
    RETURN NULL;
END $$;

CREATE FUNCTION public.jobs_tally_inserted() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM jobs_tally_letters(c.fingerprint, c.hour, c.origin, c.n, c.open) FROM (
        SELECT fingerprint, date_trunc('hour', dead_lettered_at, 'UTC') AS hour, origin, count(*) AS n,
               count(waits_from) AS open
        FROM fresh GROUP BY 1, 2, 3 ORDER BY 1, 2, 3) c;
    RETURN NULL;
END $$;

CREATE FUNCTION public.jobs_tally_letters(fp text, at timestamp with time zone, who text, n bigint, open bigint) RETURNS void
    LANGUAGE sql
    AS $$
    INSERT INTO jobs_deadletter_tally AS t (fingerprint, hour, origin, letters, waiting)
    VALUES (fp, at, who, n, open)
    ON CONFLICT (fingerprint, hour, origin)
    DO UPDATE SET letters = t.letters + excluded.letters, waiting = t.waiting + excluded.waiting
$$;

CREATE FUNCTION public.jobs_tally_updated() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM jobs_tally_letters(c.fingerprint, c.hour, c.origin, c.n, c.open) FROM (
        SELECT fingerprint, date_trunc('hour', dead_lettered_at, 'UTC') AS hour, origin, sum(n) AS n, sum(open) AS open
        FROM (SELECT fingerprint, dead_lettered_at, origin, 1 AS n, (waits_from IS NOT NULL)::int AS open FROM fresh
              UNION ALL
              SELECT fingerprint, dead_lettered_at, origin, -1, -(waits_from IS NOT NULL)::int FROM stale) both_ways
        GROUP BY 1, 2, 3 HAVING sum(n) <> 0 OR sum(open) <> 0 ORDER BY 1, 2, 3) c;
    RETURN NULL;
END $$;

CREATE FUNCTION public.pricing_comparable(name text) RETURNS text
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN (SELECT COALESCE(string_agg(CASE found.words[1] WHEN 'ch'::text THEN 'chateau'::text WHEN 'cht'::text THEN 'chateau'::text WHEN 'chat'::text THEN 'chateau'::text WHEN 'dom'::text THEN 'domaine'::text WHEN 'bod'::text THEN 'bodega'::text WHEN 'st'::text THEN 'saint'::text WHEN 'ste'::text THEN 'sainte'::text WHEN 'and'::text THEN 'et'::text WHEN 'und'::text THEN 'et'::text WHEN 'e'::text THEN 'et'::text WHEN 'y'::text THEN 'et'::text ELSE found.words[1] END, ' '::text ORDER BY found.place), ''::text) AS "coalesce" FROM regexp_matches(replace(lower(replace(replace(replace(replace(replace(translate(regexp_replace(NORMALIZE(pricing_comparable.name, NFKD), '[\u0300-\u036f]'::text, ''::text, 'g'::text), 'øØłŁđĐı’‘-–'::text, 'oollddi''''  '::text), 'œ'::text, 'oe'::text), 'Œ'::text, 'oe'::text), 'æ'::text, 'ae'::text), 'Æ'::text, 'ae'::text), 'ß'::text, 'ss'::text)), '&'::text, ' et '::text), '[[:alnum:]]+(?:''[[:alnum:]]+)?'::text, 'g'::text) WITH ORDINALITY found(words, place));

CREATE FUNCTION public.pricing_keep_price_band() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE pricing_winedocument SET price_band = pricing_price_band(NEW.best_usd) WHERE wine_id = NEW.wine_id;
    RETURN NULL;
END $$;

CREATE FUNCTION public.pricing_look(of_merchant text, of_wine text, of_key text, OUT used boolean, OUT raw_body bigint, OUT name text, OUT vintage integer, OUT wine_version text, OUT offer_version text, OUT price_usd numeric, OUT occurred_at timestamp with time zone, OUT seen_at timestamp with time zone, OUT event_id text, OUT updated_at timestamp with time zone, OUT native_price numeric, OUT native_currency text, OUT withdrawn_at timestamp with time zone, OUT tax text) RETURNS record
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
BEGIN
    SELECT EXISTS (SELECT FROM pricing_feedanswer a WHERE a.merchant_id = of_merchant AND a.key = of_key),
           nextval('pricing_rawbody_id_seq'), w.name, w.vintage, w.xmin::text,
           o.xmin::text, o.price_usd, o.occurred_at, o.seen_at,
           o.event_id, o.updated_at, o.native_price, o.native_currency, o.withdrawn_at, o.tax
    INTO used, raw_body, name, vintage, wine_version,
         offer_version, price_usd, occurred_at, seen_at,
         event_id, updated_at, native_price, native_currency, withdrawn_at, tax
    FROM pricing_wine w LEFT JOIN pricing_offer o ON o.wine_id = w.id AND o.merchant_id = of_merchant
    WHERE w.id = of_wine AND w.retired_at IS NULL;
END $$;

CREATE FUNCTION public.pricing_lookup(of_merchant text, of_wine text, of_key text, OUT used boolean, OUT raw_body bigint, OUT name text, OUT vintage integer, OUT wine_version text, OUT offer_version text, OUT price_usd numeric, OUT occurred_at timestamp with time zone, OUT seen_at timestamp with time zone, OUT event_id text, OUT updated_at timestamp with time zone, OUT native_price numeric, OUT native_currency text, OUT withdrawn_at timestamp with time zone, OUT tax text, OUT url text, OUT image_url text) RETURNS record
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
BEGIN
    SELECT EXISTS (SELECT FROM pricing_feedanswer a WHERE a.merchant_id = of_merchant AND a.key = of_key),
           nextval('pricing_rawbody_id_seq'), w.name, w.vintage, w.xmin::text,
           o.xmin::text, o.price_usd, o.occurred_at, o.seen_at,
           o.event_id, o.updated_at, o.native_price, o.native_currency, o.withdrawn_at, o.tax, o.url, o.image_url
    INTO used, raw_body, name, vintage, wine_version,
         offer_version, price_usd, occurred_at, seen_at,
         event_id, updated_at, native_price, native_currency, withdrawn_at, tax, url, image_url
    FROM pricing_wine w LEFT JOIN pricing_offer o ON o.wine_id = w.id AND o.merchant_id = of_merchant
    WHERE w.id = of_wine AND w.retired_at IS NULL;
END $$;

CREATE FUNCTION public.pricing_price_band(price numeric) RETURNS smallint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$
    SELECT width_bucket(
        coalesce(price, 1e9), '{4,6,8,10,12,15,20,30,45,70,100,150,250,400,700,1500,5000}'::numeric[]
    )::smallint
$$;

CREATE FUNCTION public.pricing_stage_checked(name text) RETURNS text
    LANGUAGE plpgsql IMMUTABLE
    AS $_$
BEGIN
    IF name !~ '^pricing_stage_[0-9]+_[a-z0-9]+$' THEN
        RAISE EXCEPTION '% is no stage of a catalogue file', name USING ERRCODE = 'insufficient_privilege';
    END IF;
    RETURN name;
END $_$;

CREATE FUNCTION public.pricing_stage_create(name text) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
BEGIN
    PERFORM pricing_stage_checked(name);
    EXECUTE format('DROP TABLE IF EXISTS %I', name);
    EXECUTE format(
        'CREATE UNLOGGED TABLE %I (
            n integer, line integer NOT NULL, source_id text NOT NULL, title text NOT NULL, size text NOT NULL,
            vintage text NOT NULL, gtin text NOT NULL, lwin text NOT NULL, wine_id text NOT NULL, price text NOT NULL,
            currency text NOT NULL, availability text NOT NULL, url text NOT NULL
        ) WITH (autovacuum_enabled = off)', name);
END $$;

CREATE FUNCTION public.pricing_stage_create(name text, fields text[]) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
DECLARE
    columns text;
BEGIN
    PERFORM pricing_stage_checked(name);
    SELECT string_agg(format('%I text NOT NULL DEFAULT ''''', field), ', ' ORDER BY place) INTO columns
    FROM unnest(fields) WITH ORDINALITY AS given (field, place);
    EXECUTE format('DROP TABLE IF EXISTS %I', name);
    EXECUTE format(
        'CREATE UNLOGGED TABLE %I (n integer, line integer NOT NULL, %s) WITH (autovacuum_enabled = off)',
        name, columns);
END $$;

CREATE FUNCTION public.pricing_stage_drop(name text) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
BEGIN
    PERFORM pricing_stage_checked(name);
    EXECUTE format('DROP TABLE IF EXISTS %I', name);
END $$;

CREATE FUNCTION public.pricing_stage_finish(name text) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
BEGIN
    PERFORM pricing_stage_checked(name);
    EXECUTE format('CREATE UNIQUE INDEX ON %I (n)', name);
    EXECUTE format('ANALYZE %I', name);
END $$;

CREATE FUNCTION public.pricing_wine_names(name text, producer text, region text) RETURNS text[]
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN (SELECT array_agg(DISTINCT concat_ws(' '::text, NULLIF(calls.called, ''::text), NULLIF(places.place, ''::text))) AS array_agg FROM (SELECT public.pricing_comparable(pricing_wine_names.name) AS n, public.pricing_comparable(pricing_wine_names.producer) AS p, public.pricing_comparable(pricing_wine_names.region) AS r) words, LATERAL (VALUES (words.n), (concat_ws(' '::text, NULLIF(words.p, ''::text), NULLIF(words.n, ''::text))), (concat_ws(' '::text, NULLIF(words.n, ''::text), NULLIF(words.p, ''::text)))) calls(called), LATERAL (VALUES (''::text), (words.r)) places(place));

CREATE FUNCTION public.pricing_wine_words(name text, producer text, region text) RETURNS text[]
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN (SELECT array_agg(DISTINCT word.word) AS array_agg FROM unnest(((string_to_array(public.pricing_comparable(pricing_wine_words.name), ' '::text) || string_to_array(public.pricing_comparable(pricing_wine_words.producer), ' '::text)) || string_to_array(public.pricing_comparable(pricing_wine_words.region), ' '::text))) word(word) WHERE (word.word <> ''::text));

CREATE FUNCTION public.purchases_append_only() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION '% is append-only: % is refused', TG_TABLE_NAME, TG_OP USING ERRCODE = 'insufficient_privilege';
END $$;

CREATE FUNCTION public.purchases_money_fee_only() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF OLD.fee IS NULL AND to_jsonb(NEW) - 'fee' = to_jsonb(OLD) - 'fee' THEN
        RETURN NEW;
    END IF;
    RAISE EXCEPTION 'purchases_money is append-only: UPDATE is refused' USING ERRCODE = 'insufficient_privilege';
END $$;

CREATE TABLE public.account_emailaddress (
    id integer NOT NULL,
    email character varying(254) NOT NULL,
    verified boolean NOT NULL,
    "primary" boolean NOT NULL,
    user_id bigint NOT NULL
);

ALTER TABLE public.account_emailaddress ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.account_emailaddress_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.account_emailconfirmation (
    id integer NOT NULL,
    created timestamp with time zone NOT NULL,
    sent timestamp with time zone,
    key character varying(64) NOT NULL,
    email_address_id integer NOT NULL
);

ALTER TABLE public.account_emailconfirmation ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.account_emailconfirmation_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.accounts_accountmail (
    id bigint NOT NULL,
    "to" character varying(254) NOT NULL,
    subject character varying(200) NOT NULL,
    sealed_text text NOT NULL,
    sealed_html text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    wanted_until timestamp with time zone NOT NULL,
    user_id bigint
);

ALTER TABLE public.accounts_accountmail ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.accounts_accountmail_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE UNLOGGED TABLE public.accounts_cacheentry (
    key text NOT NULL,
    value text NOT NULL,
    expires_at timestamp with time zone
);

CREATE TABLE public.accounts_session (
    session_key character varying(40) NOT NULL,
    session_data text NOT NULL,
    expire_date timestamp with time zone NOT NULL,
    user_id bigint
);

CREATE TABLE public.accounts_user (
    id bigint NOT NULL,
    password character varying(128) NOT NULL,
    last_login timestamp with time zone,
    is_superuser boolean NOT NULL,
    email character varying(254) NOT NULL,
    name character varying(150) NOT NULL,
    is_active boolean NOT NULL,
    is_staff boolean NOT NULL,
    joined_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    currency character varying(3) DEFAULT ''::character varying NOT NULL,
    time_zone character varying(60) DEFAULT ''::character varying NOT NULL,
    delivery_address jsonb DEFAULT '{}'::jsonb NOT NULL,
    CONSTRAINT accounts_user_email_lower CHECK (((email)::text = lower((email)::text)))
);

CREATE TABLE public.accounts_user_groups (
    id bigint NOT NULL,
    user_id bigint NOT NULL,
    group_id integer NOT NULL
);

ALTER TABLE public.accounts_user_groups ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.accounts_user_groups_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE public.accounts_user ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.accounts_user_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.accounts_user_user_permissions (
    id bigint NOT NULL,
    user_id bigint NOT NULL,
    permission_id integer NOT NULL
);

ALTER TABLE public.accounts_user_user_permissions ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.accounts_user_user_permissions_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.alerts_alert (
    id bigint NOT NULL,
    target numeric(14,2),
    state character varying(10) NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    price_when_created numeric(14,2),
    last_notified_price numeric(14,2),
    last_notified_at timestamp with time zone,
    merchant_id character varying(40),
    user_id bigint NOT NULL,
    wine_id character varying(40) NOT NULL,
    currency character varying(3) DEFAULT 'USD'::character varying NOT NULL,
    deleted_at timestamp with time zone,
    expires_at timestamp with time zone,
    kind character varying(10) DEFAULT 'threshold'::character varying NOT NULL,
    low_days integer,
    name character varying(80) DEFAULT ''::character varying NOT NULL,
    percent numeric(4,1),
    snoozed_until timestamp with time zone,
    snoozed_until_rise boolean DEFAULT false NOT NULL,
    recheck_at timestamp with time zone,
    retirement_emailed_at timestamp with time zone,
    CONSTRAINT alerts_alert_currency_code CHECK (((currency)::text ~ '^[A-Z]{3}$'::text)),
    CONSTRAINT alerts_alert_fired_means_notified CHECK (((NOT ((state)::text = 'fired'::text)) OR ((kind)::text = 'back'::text) OR ((last_notified_at IS NOT NULL) AND (last_notified_price IS NOT NULL)))),
    CONSTRAINT alerts_alert_low_days_check CHECK ((low_days >= 0)),
    CONSTRAINT alerts_alert_percent CHECK (((percent > (0)::numeric) AND (percent < (100)::numeric))),
    CONSTRAINT alerts_alert_snoozed_until_rise CHECK (((NOT snoozed_until_rise) OR ((snoozed_until IS NULL) AND ((state)::text = 'fired'::text)))),
    CONSTRAINT alerts_alert_target CHECK ((target > (0)::numeric)),
    CONSTRAINT alerts_alert_waits_for_something CHECK (((((kind)::text = 'threshold'::text) AND (low_days IS NULL) AND (percent IS NULL) AND (target IS NOT NULL)) OR (((kind)::text = 'percent'::text) AND (low_days IS NULL) AND (percent IS NOT NULL) AND (target IS NOT NULL)) OR (((kind)::text = 'low'::text) AND (percent IS NULL) AND (target IS NULL) AND ((low_days IS NULL) OR (low_days > 0))) OR (((kind)::text = 'back'::text) AND (low_days IS NULL) AND (percent IS NULL) AND (target IS NULL))))
);

ALTER TABLE public.alerts_alert ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.alerts_alert_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.alerts_atomfeed (
    id bigint NOT NULL,
    token_sha256 character varying(64) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    user_id bigint NOT NULL,
    paused_at timestamp with time zone
);

ALTER TABLE public.alerts_atomfeed ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.alerts_atomfeed_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.alerts_channel (
    id bigint NOT NULL,
    kind character varying(10) NOT NULL,
    shown character varying(120) NOT NULL,
    sealed_address text NOT NULL,
    sealed_secret text NOT NULL,
    sealed_old_secret text NOT NULL,
    old_secret_until timestamp with time zone,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    told_at timestamp with time zone,
    retry_at timestamp with time zone,
    given_up smallint NOT NULL,
    off_at timestamp with time zone,
    off_because character varying(200) NOT NULL,
    user_id bigint NOT NULL,
    CONSTRAINT alerts_channel_given_up_check CHECK ((given_up >= 0)),
    CONSTRAINT alerts_channel_off CHECK ((((off_at IS NULL) OR (NOT ((off_because)::text = ''::text))) AND (1 = (
CASE
    WHEN (off_at IS NULL) THEN 1
    ELSE 0
END +
CASE
    WHEN (NOT ((off_because)::text = ''::text)) THEN 1
    ELSE 0
END)))),
    CONSTRAINT alerts_channel_old_secret CHECK ((((old_secret_until IS NULL) AND (sealed_old_secret = ''::text)) OR ((NOT (sealed_old_secret = ''::text)) AND (old_secret_until IS NOT NULL)))),
    CONSTRAINT alerts_channel_secret CHECK (((((kind)::text = 'apprise'::text) AND (sealed_secret = ''::text)) OR (NOT (sealed_secret = ''::text))))
);

ALTER TABLE public.alerts_channel ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.alerts_channel_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.alerts_channeldelivery (
    id bigint NOT NULL,
    state character varying(10) DEFAULT 'queued'::character varying NOT NULL,
    tries smallint DEFAULT 0 NOT NULL,
    answer character varying(120) DEFAULT ''::character varying NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    settled_at timestamp with time zone,
    channel_id bigint NOT NULL,
    notification_id bigint,
    open_attempts smallint DEFAULT 0 NOT NULL,
    stated jsonb,
    CONSTRAINT alerts_channeldelivery_open_attempts_check CHECK ((open_attempts >= 0)),
    CONSTRAINT alerts_channeldelivery_settled CHECK (((((state)::text = 'queued'::text) OR (settled_at IS NOT NULL)) AND (1 = (
CASE
    WHEN ((state)::text = 'queued'::text) THEN 1
    ELSE 0
END +
CASE
    WHEN (settled_at IS NOT NULL) THEN 1
    ELSE 0
END)))),
    CONSTRAINT alerts_channeldelivery_tries_check CHECK ((tries >= 0))
);

ALTER TABLE public.alerts_channeldelivery ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.alerts_channeldelivery_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.alerts_decision (
    id bigint NOT NULL,
    event_id text NOT NULL,
    outcome character varying(12) NOT NULL,
    reason character varying(200) NOT NULL,
    price numeric(14,2),
    merchant_name character varying(120) NOT NULL,
    decided_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    alert_id bigint NOT NULL
);

ALTER TABLE public.alerts_decision ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.alerts_decision_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.alerts_digest (
    id bigint NOT NULL,
    monday date NOT NULL,
    facts jsonb NOT NULL,
    state character varying(10) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    settled_at timestamp with time zone,
    read_at timestamp with time zone,
    user_id bigint NOT NULL,
    days smallint DEFAULT 7 NOT NULL,
    open_attempts smallint DEFAULT 0 NOT NULL,
    CONSTRAINT alerts_digest_days_check CHECK ((days >= 0)),
    CONSTRAINT alerts_digest_open_attempts_check CHECK ((open_attempts >= 0)),
    CONSTRAINT alerts_digest_settled CHECK (((((state)::text = 'queued'::text) OR (settled_at IS NOT NULL)) AND (1 = (
CASE
    WHEN ((state)::text = 'queued'::text) THEN 1
    ELSE 0
END +
CASE
    WHEN (settled_at IS NOT NULL) THEN 1
    ELSE 0
END))))
);

ALTER TABLE public.alerts_digest ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.alerts_digest_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.alerts_digestweek (
    monday date NOT NULL,
    done_to bigint NOT NULL
);

CREATE TABLE public.alerts_mailwish (
    user_id bigint NOT NULL,
    alerts_off_at timestamp with time zone,
    digest_off_at timestamp with time zone,
    frequency character varying(10) DEFAULT 'immediate'::character varying NOT NULL
);

CREATE TABLE public.alerts_notification (
    id bigint NOT NULL,
    event_id text NOT NULL,
    state character varying(10) NOT NULL,
    old_price numeric(14,2),
    new_price numeric(14,2) NOT NULL,
    target numeric(14,2),
    merchant_name character varying(120) NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    settled_at timestamp with time zone,
    alert_id bigint NOT NULL,
    currency character varying(3) DEFAULT 'USD'::character varying NOT NULL,
    reason character varying(200) DEFAULT ''::character varying NOT NULL,
    read_at timestamp with time zone,
    open_attempts smallint DEFAULT 0 NOT NULL,
    previous_at timestamp with time zone,
    previous_price numeric(14,2),
    unsent_reason character varying(200) DEFAULT ''::character varying NOT NULL,
    was_fired boolean DEFAULT false NOT NULL,
    withdrawn boolean DEFAULT false NOT NULL,
    CONSTRAINT alerts_notification_open_attempts_check CHECK ((open_attempts >= 0)),
    CONSTRAINT alerts_notification_settled CHECK (((((state)::text = 'queued'::text) OR (settled_at IS NOT NULL)) AND (1 = (
CASE
    WHEN ((state)::text = 'queued'::text) THEN 1
    ELSE 0
END +
CASE
    WHEN (settled_at IS NOT NULL) THEN 1
    ELSE 0
END))))
);

ALTER TABLE public.alerts_notification ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.alerts_notification_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.alerts_pagerequest (
    id bigint NOT NULL,
    target numeric(14,2),
    currency character varying(3) NOT NULL,
    error text DEFAULT ''::text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    alert_id bigint,
    source_id bigint NOT NULL,
    user_id bigint NOT NULL
);

ALTER TABLE public.alerts_pagerequest ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.alerts_pagerequest_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.alerts_pendingalert (
    id bigint NOT NULL,
    email character varying(254) NOT NULL,
    fields jsonb NOT NULL,
    time_zone character varying(60) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    wine_id character varying(40) NOT NULL
);

ALTER TABLE public.alerts_pendingalert ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.alerts_pendingalert_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.alerts_seenprice (
    id bigint NOT NULL,
    price_usd numeric(10,2) NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    event_id text NOT NULL,
    merchant_id character varying(40) NOT NULL,
    wine_id character varying(40) NOT NULL,
    withdrawn boolean DEFAULT false NOT NULL,
    native_currency character varying(3) DEFAULT ''::character varying NOT NULL,
    native_price numeric(14,2)
);

ALTER TABLE public.alerts_seenprice ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.alerts_seenprice_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.alerts_suppression (
    user_id bigint NOT NULL,
    address character varying(254) NOT NULL,
    why character varying(10) NOT NULL,
    since timestamp with time zone NOT NULL,
    event_id character varying(200) NOT NULL,
    lifted_at timestamp with time zone,
    lift_again_at timestamp with time zone,
    CONSTRAINT alerts_suppression_lifted_later CHECK (((lifted_at IS NULL) OR (lifted_at >= since)))
);

CREATE TABLE public.alerts_unsubscribekey (
    id bigint NOT NULL,
    sha256 character varying(64) NOT NULL,
    sealed_key text NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL
);

ALTER TABLE public.alerts_unsubscribekey ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.alerts_unsubscribekey_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.auth_group (
    id integer NOT NULL,
    name character varying(150) NOT NULL
);

ALTER TABLE public.auth_group ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.auth_group_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.auth_group_permissions (
    id bigint NOT NULL,
    group_id integer NOT NULL,
    permission_id integer NOT NULL
);

ALTER TABLE public.auth_group_permissions ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.auth_group_permissions_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.auth_permission (
    id integer NOT NULL,
    name character varying(255) NOT NULL,
    content_type_id integer NOT NULL,
    codename character varying(100) NOT NULL
);

ALTER TABLE public.auth_permission ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.auth_permission_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.cellars_bottle (
    id bigint NOT NULL,
    linked_by character varying(10) NOT NULL,
    name character varying(200) NOT NULL,
    producer character varying(200) NOT NULL,
    vintage smallint,
    non_vintage boolean NOT NULL,
    size_ml integer NOT NULL,
    colour character varying(10) NOT NULL,
    country character varying(80) NOT NULL,
    region character varying(120) NOT NULL,
    quantity integer NOT NULL,
    paid numeric(10,2),
    paid_currency character varying(3) NOT NULL,
    purchased_on date,
    store character varying(120) NOT NULL,
    location character varying(80) NOT NULL,
    bin character varying(80) NOT NULL,
    drink_from smallint,
    drink_until smallint,
    note character varying(10000) NOT NULL,
    own_value numeric(10,2),
    own_currency character varying(3) NOT NULL,
    keys text[] NOT NULL,
    source_wine character varying(40) NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    changed_at timestamp with time zone,
    wine_id character varying(40),
    cellar_id bigint NOT NULL,
    imported_by_id bigint,
    on_order integer DEFAULT 0 NOT NULL,
    rating smallint,
    CONSTRAINT cellars_bottle_drink_from_check CHECK ((drink_from >= 0)),
    CONSTRAINT cellars_bottle_drink_until_check CHECK ((drink_until >= 0)),
    CONSTRAINT cellars_bottle_linked CHECK ((((wine_id IS NULL) AND ((linked_by)::text = ''::text)) OR ((wine_id IS NOT NULL) AND (NOT ((linked_by)::text = ''::text))))),
    CONSTRAINT cellars_bottle_on_order_check CHECK ((on_order >= 0)),
    CONSTRAINT cellars_bottle_own_value CHECK (((((own_currency)::text = ''::text) AND (own_value IS NULL)) OR (((own_currency)::text ~ '^[A-Z]{3}$'::text) AND (own_value > (0)::numeric)))),
    CONSTRAINT cellars_bottle_paid CHECK ((((paid IS NULL) AND ((paid_currency)::text = ''::text)) OR ((paid > (0)::numeric) AND ((paid_currency)::text ~ '^[A-Z]{3}$'::text)))),
    CONSTRAINT cellars_bottle_quantity_check CHECK ((quantity >= 0)),
    CONSTRAINT cellars_bottle_rating_check CHECK ((rating >= 0)),
    CONSTRAINT cellars_bottle_size CHECK (((size_ml >= 50) AND (size_ml <= 30000))),
    CONSTRAINT cellars_bottle_size_ml_check CHECK ((size_ml >= 0)),
    CONSTRAINT cellars_bottle_vintage CHECK (((vintage IS NULL) OR (NOT non_vintage))),
    CONSTRAINT cellars_bottle_vintage_check CHECK ((vintage >= 0)),
    CONSTRAINT cellars_bottle_window CHECK (((drink_from IS NULL) OR (drink_until IS NULL) OR (drink_until >= drink_from)))
);

ALTER TABLE public.cellars_bottle ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.cellars_bottle_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.cellars_cellar (
    id bigint NOT NULL,
    currency character varying(3) NOT NULL,
    scales_by_size boolean NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    owner_id bigint NOT NULL,
    drink_reminder boolean DEFAULT false NOT NULL,
    CONSTRAINT cellars_cellar_currency CHECK (((currency)::text ~ '^[A-Z]{3}$'::text))
);

ALTER TABLE public.cellars_cellar ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.cellars_cellar_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.cellars_consumption (
    id bigint NOT NULL,
    quantity integer NOT NULL,
    how character varying(10) NOT NULL,
    "on" date NOT NULL,
    note character varying(10000) NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    bottle_id bigint NOT NULL,
    rating smallint,
    CONSTRAINT cellars_consumption_quantity CHECK ((quantity > 0)),
    CONSTRAINT cellars_consumption_quantity_check CHECK ((quantity >= 0)),
    CONSTRAINT cellars_consumption_rating_check CHECK ((rating >= 0))
);

ALTER TABLE public.cellars_consumption ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.cellars_consumption_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.cellars_import (
    id bigint NOT NULL,
    state character varying(10) NOT NULL,
    file_name character varying(200) NOT NULL,
    content bytea,
    decimal_sign character varying(1) NOT NULL,
    links jsonb NOT NULL,
    report jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    applied_at timestamp with time zone,
    undone_at timestamp with time zone,
    cellar_id bigint NOT NULL,
    date_order character varying(3) DEFAULT ''::character varying NOT NULL,
    encoding character varying(20) DEFAULT ''::character varying NOT NULL,
    guesses jsonb DEFAULT '[]'::jsonb NOT NULL,
    CONSTRAINT cellars_import_state CHECK ((((applied_at IS NULL) AND (content IS NOT NULL) AND ((state)::text = 'preview'::text) AND (undone_at IS NULL)) OR ((applied_at IS NOT NULL) AND (content IS NULL) AND ((state)::text = 'applied'::text) AND (undone_at IS NULL)) OR ((applied_at IS NOT NULL) AND (content IS NULL) AND ((state)::text = 'undone'::text) AND (undone_at IS NOT NULL))))
);

ALTER TABLE public.cellars_import ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.cellars_import_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.cellars_night (
    day date NOT NULL,
    slot timestamp with time zone NOT NULL,
    rates jsonb NOT NULL,
    frozen_at timestamp with time zone NOT NULL,
    valued_to bigint NOT NULL
);

CREATE TABLE public.cellars_nightprice (
    day date NOT NULL,
    size_ml integer NOT NULL,
    offer_usd numeric(18,8),
    last_usd numeric(18,8),
    last_seen_on date,
    wine_id character varying(40) NOT NULL,
    CONSTRAINT cellars_nightprice_either CHECK ((((last_seen_on IS NULL) AND (last_usd IS NULL) AND (offer_usd IS NOT NULL)) OR ((last_seen_on IS NOT NULL) AND (last_usd IS NOT NULL) AND (offer_usd IS NULL)))),
    CONSTRAINT cellars_nightprice_size_ml_check CHECK ((size_ml >= 0))
);

CREATE TABLE public.cellars_valuation (
    id bigint NOT NULL,
    day date NOT NULL,
    currency character varying(3) NOT NULL,
    usd_rate numeric(20,10) NOT NULL,
    value numeric(16,2) NOT NULL,
    bottles integer NOT NULL,
    without_value integer NOT NULL,
    valued_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    cellar_id bigint NOT NULL,
    CONSTRAINT cellars_valuation_bottles_check CHECK ((bottles >= 0)),
    CONSTRAINT cellars_valuation_counts CHECK (((without_value <= bottles) AND (value >= (0)::numeric) AND (usd_rate > (0)::numeric))),
    CONSTRAINT cellars_valuation_without_value_check CHECK ((without_value >= 0))
);

ALTER TABLE public.cellars_valuation ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.cellars_valuation_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.cellars_valuationlines (
    day date NOT NULL,
    bottle_ids bigint[] NOT NULL,
    quantities integer[] NOT NULL,
    unit_values numeric(16,2)[] NOT NULL,
    sources smallint[] NOT NULL,
    seen_on date[] NOT NULL,
    cellar_id bigint NOT NULL
);

CREATE TABLE public.django_admin_log (
    id integer NOT NULL,
    action_time timestamp with time zone NOT NULL,
    object_id text,
    object_repr character varying(200) NOT NULL,
    action_flag smallint NOT NULL,
    change_message text NOT NULL,
    content_type_id integer,
    user_id bigint NOT NULL,
    CONSTRAINT django_admin_log_action_flag_check CHECK ((action_flag >= 0))
);

ALTER TABLE public.django_admin_log ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.django_admin_log_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.django_content_type (
    id integer NOT NULL,
    app_label character varying(100) NOT NULL,
    model character varying(100) NOT NULL
);

ALTER TABLE public.django_content_type ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.django_content_type_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.django_migrations (
    id bigint NOT NULL,
    app character varying(255) NOT NULL,
    name character varying(255) NOT NULL,
    applied timestamp with time zone NOT NULL
);

ALTER TABLE public.django_migrations ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.django_migrations_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.django_session (
    session_key character varying(40) NOT NULL,
    session_data text NOT NULL,
    expire_date timestamp with time zone NOT NULL
);

CREATE SEQUENCE public.jobs_attempt_0
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_1
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_10
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_100
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_101
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_102
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_103
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_104
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_105
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_106
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_107
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_108
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_109
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_11
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_110
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_111
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_112
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_113
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_114
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_115
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_116
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_117
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_118
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_119
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_12
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_120
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_121
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_122
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_123
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_124
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_125
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_126
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_127
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_128
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_129
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_13
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_130
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_131
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_132
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_133
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_134
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_135
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_136
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_137
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_138
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_139
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_14
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_140
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_141
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_142
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_143
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_144
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_145
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_146
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_147
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_148
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_149
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_15
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_150
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_151
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_152
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_153
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_154
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_155
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_156
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_157
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_158
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_159
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_16
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_160
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_161
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_162
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_163
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_164
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_165
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_166
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_167
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_168
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_169
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_17
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_170
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_171
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_172
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_173
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_174
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_175
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_176
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_177
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_178
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_179
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_18
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_180
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_181
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_182
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_183
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_184
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_185
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_186
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_187
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_188
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_189
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_19
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_190
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_191
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_192
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_193
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_194
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_195
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_196
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_197
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_198
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_199
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_2
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_20
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_200
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_201
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_202
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_203
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_204
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_205
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_206
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_207
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_208
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_209
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_21
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_210
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_211
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_212
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_213
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_214
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_215
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_216
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_217
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_218
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_219
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_22
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_220
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_221
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_222
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_223
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_224
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_225
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_226
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_227
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_228
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_229
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_23
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_230
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_231
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_232
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_233
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_234
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_235
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_236
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_237
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_238
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_239
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_24
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_240
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_241
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_242
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_243
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_244
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_245
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_246
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_247
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_248
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_249
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_25
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_250
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_251
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_252
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_253
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_254
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_255
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_26
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_27
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_28
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_29
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_3
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_30
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_31
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_32
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_33
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_34
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_35
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_36
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_37
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_38
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_39
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_4
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_40
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_41
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_42
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_43
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_44
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_45
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_46
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_47
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_48
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_49
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_5
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_50
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_51
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_52
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_53
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_54
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_55
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_56
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_57
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_58
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_59
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_6
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_60
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_61
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_62
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_63
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_64
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_65
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_66
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_67
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_68
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_69
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_7
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_70
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_71
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_72
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_73
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_74
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_75
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_76
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_77
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_78
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_79
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_8
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_80
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_81
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_82
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_83
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_84
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_85
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_86
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_87
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_88
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_89
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_9
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_90
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_91
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_92
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_93
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_94
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_95
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_96
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_97
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_98
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE public.jobs_attempt_99
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE TABLE public.jobs_audit (
    id bigint NOT NULL,
    at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    by text NOT NULL,
    action text NOT NULL,
    selection text NOT NULL,
    letter_ids bigint[] NOT NULL,
    note text NOT NULL,
    details jsonb DEFAULT '{}'::jsonb NOT NULL,
    CONSTRAINT jobs_audit_by_check CHECK ((by <> ''::text)),
    CONSTRAINT jobs_audit_note_check CHECK ((note <> ''::text))
);

ALTER TABLE public.jobs_audit ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.jobs_audit_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.jobs_breaker (
    name character varying(80) NOT NULL,
    failed integer DEFAULT 0 NOT NULL,
    succeeded integer DEFAULT 0 NOT NULL,
    last_failed_at timestamp with time zone,
    opened_at timestamp with time zone,
    probe_at timestamp with time zone,
    probe_token bigint,
    probe_until timestamp with time zone,
    level smallint DEFAULT 0 NOT NULL,
    reason text DEFAULT ''::text NOT NULL,
    CONSTRAINT jobs_breaker_failed_check CHECK ((failed >= 0)),
    CONSTRAINT jobs_breaker_level_check CHECK ((level >= 0)),
    CONSTRAINT jobs_breaker_open_is_tried CHECK ((((opened_at IS NULL) OR (probe_at IS NOT NULL)) AND (1 = (
CASE
    WHEN (opened_at IS NULL) THEN 1
    ELSE 0
END +
CASE
    WHEN (probe_at IS NOT NULL) THEN 1
    ELSE 0
END)))),
    CONSTRAINT jobs_breaker_probe_ends CHECK ((((probe_token IS NULL) AND (probe_until IS NULL)) OR ((opened_at IS NOT NULL) AND (probe_token IS NOT NULL) AND (probe_until IS NOT NULL)))),
    CONSTRAINT jobs_breaker_succeeded_check CHECK ((succeeded >= 0))
);

CREATE TABLE public.jobs_census (
    subscription_id smallint NOT NULL,
    part smallint NOT NULL,
    depth bigint NOT NULL,
    in_flight bigint NOT NULL,
    suspect bigint NOT NULL,
    retrying bigint NOT NULL,
    delayed bigint NOT NULL,
    unreceived bigint NOT NULL,
    most_receives smallint NOT NULL,
    oldest timestamp with time zone,
    oldest_unreceived timestamp with time zone,
    due timestamp with time zone
)
WITH (fillfactor='60', autovacuum_vacuum_scale_factor='0.05');

CREATE TABLE public.jobs_deadletter (
    id bigint NOT NULL,
    subscription_name character varying(80) NOT NULL,
    message_id bigint,
    event_id text NOT NULL,
    message_type text NOT NULL,
    key text NOT NULL,
    body jsonb NOT NULL,
    attributes jsonb NOT NULL,
    cause character varying(20) NOT NULL,
    error_class text NOT NULL,
    reason text NOT NULL,
    traceback text NOT NULL,
    failures jsonb NOT NULL,
    receive_count smallint NOT NULL,
    published_at timestamp with time zone NOT NULL,
    first_received_at timestamp with time zone,
    dead_lettered_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    assigned_to text DEFAULT ''::text NOT NULL,
    decided_at timestamp with time zone,
    decided_by text DEFAULT ''::text NOT NULL,
    decision character varying(10) DEFAULT ''::character varying NOT NULL,
    fingerprint character varying(16) DEFAULT ''::character varying NOT NULL,
    generation smallint DEFAULT 0 NOT NULL,
    note text DEFAULT ''::text NOT NULL,
    older boolean DEFAULT false NOT NULL,
    origin text DEFAULT ''::text NOT NULL,
    outcome character varying(12) DEFAULT ''::character varying NOT NULL,
    sent_at timestamp with time zone,
    settled_at timestamp with time zone,
    waits_from timestamp with time zone DEFAULT statement_timestamp(),
    redrive_id bigint,
    CONSTRAINT jobs_deadletter_by_somebody CHECK ((((decision)::text = ''::text) OR ((decided_at IS NOT NULL) AND (NOT (decided_by = ''::text)) AND (NOT (note = ''::text))))),
    CONSTRAINT jobs_deadletter_decided CHECK (((((decision)::text = ANY ((ARRAY[''::character varying, 'quarantine'::character varying])::text[])) AND (waits_from IS NOT NULL)) OR ((waits_from IS NULL) AND (NOT ((decision)::text = ANY ((ARRAY[''::character varying, 'quarantine'::character varying])::text[])))))),
    CONSTRAINT jobs_deadletter_generation_check CHECK ((generation >= 0)),
    CONSTRAINT jobs_deadletter_outcome CHECK ((((outcome)::text = ''::text) OR (redrive_id IS NOT NULL))),
    CONSTRAINT jobs_deadletter_received CHECK ((receive_count >= 1))
);

ALTER TABLE public.jobs_deadletter ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.jobs_deadletter_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.jobs_deadletter_tally (
    fingerprint character varying(16) NOT NULL,
    hour timestamp with time zone NOT NULL,
    origin text NOT NULL,
    letters integer NOT NULL,
    waiting integer NOT NULL
);

CREATE TABLE public.jobs_delivery (
    subscription_id smallint NOT NULL,
    part smallint NOT NULL,
    id bigint NOT NULL,
    message_id bigint NOT NULL,
    published_at timestamp with time zone NOT NULL,
    event_id text NOT NULL,
    key text NOT NULL,
    visible_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    receive_count smallint DEFAULT 0 NOT NULL,
    lease_token bigint,
    first_received_at timestamp with time zone,
    failures jsonb,
    CONSTRAINT jobs_delivery_receive_count_check CHECK ((receive_count >= 0))
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0.01', autovacuum_vacuum_threshold='1000', autovacuum_analyze_scale_factor='0.1');

CREATE SEQUENCE public.jobs_delivery_id
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

ALTER SEQUENCE public.jobs_delivery_id OWNED BY public.jobs_delivery.id;

CREATE TABLE public.jobs_incident (
    id bigint NOT NULL,
    alarm character varying(60) NOT NULL,
    subject text NOT NULL,
    severity character varying(4) NOT NULL,
    summary text NOT NULL,
    since timestamp with time zone NOT NULL,
    last_true_at timestamp with time zone NOT NULL,
    opened_at timestamp with time zone,
    acknowledged_at timestamp with time zone,
    acknowledged_by text NOT NULL,
    closed_at timestamp with time zone,
    told_at timestamp with time zone,
    telling_until timestamp with time zone,
    title text DEFAULT ''::text NOT NULL,
    details text DEFAULT ''::text NOT NULL,
    cause_id bigint,
    resolved_by text DEFAULT ''::text NOT NULL,
    CONSTRAINT jobs_incident_acknowledged CHECK ((((acknowledged_at IS NULL) AND (acknowledged_by = ''::text)) OR ((acknowledged_at IS NOT NULL) AND (opened_at IS NOT NULL) AND (NOT (acknowledged_by = ''::text))))),
    CONSTRAINT jobs_incident_in_order CHECK ((((opened_at IS NULL) OR (opened_at >= since)) AND ((closed_at IS NULL) OR (opened_at IS NOT NULL)))),
    CONSTRAINT jobs_incident_told CHECK (((told_at IS NULL) OR (opened_at IS NOT NULL)))
);

ALTER TABLE public.jobs_incident ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.jobs_incident_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.jobs_job (
    name character varying(60) NOT NULL,
    cron character varying(100) NOT NULL,
    first_seen_at timestamp with time zone NOT NULL,
    noted_until timestamp with time zone NOT NULL,
    paused_at timestamp with time zone,
    retired_at timestamp with time zone,
    CONSTRAINT jobs_job_noted CHECK ((noted_until >= first_seen_at))
);

CREATE SEQUENCE public.jobs_lease_token
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE public.jobs_lock (
    job character varying(60) NOT NULL,
    token bigint,
    owner text NOT NULL,
    taken_at timestamp with time zone,
    expires_at timestamp with time zone,
    run_id bigint,
    CONSTRAINT jobs_lock_held_or_free CHECK ((((expires_at IS NULL) AND (owner = ''::text) AND (run_id IS NULL) AND (taken_at IS NULL) AND (token IS NULL)) OR ((run_id IS NOT NULL) AND (taken_at IS NOT NULL) AND (token IS NOT NULL) AND (expires_at IS NOT NULL))))
);

CREATE SEQUENCE public.jobs_lock_token
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE public.jobs_message (
    id bigint NOT NULL,
    published_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    event_id text NOT NULL,
    type text NOT NULL,
    key text NOT NULL,
    body jsonb NOT NULL,
    attributes jsonb DEFAULT '{}'::jsonb NOT NULL
)
PARTITION BY RANGE (published_at);

CREATE SEQUENCE public.jobs_message_id
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

ALTER SEQUENCE public.jobs_message_id OWNED BY public.jobs_message.id;

CREATE TABLE public.jobs_message_default (
    id bigint DEFAULT nextval('public.jobs_message_id'::regclass) NOT NULL,
    published_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    event_id text NOT NULL,
    type text NOT NULL,
    key text NOT NULL,
    body jsonb NOT NULL,
    attributes jsonb DEFAULT '{}'::jsonb NOT NULL
);

CREATE TABLE public.jobs_minute (
    minute timestamp with time zone NOT NULL,
    subscription_id smallint NOT NULL,
    part smallint NOT NULL,
    arrived bigint DEFAULT 0 NOT NULL,
    received bigint DEFAULT 0 NOT NULL,
    acked bigint DEFAULT 0 NOT NULL,
    retried bigint DEFAULT 0 NOT NULL,
    buried bigint DEFAULT 0 NOT NULL,
    depth bigint,
    due_seconds double precision
)
WITH (fillfactor='60', autovacuum_vacuum_scale_factor='0.05');

CREATE TABLE public.jobs_notice (
    id bigint NOT NULL,
    turn character varying(12) NOT NULL,
    way character varying(7) NOT NULL,
    at timestamp with time zone NOT NULL,
    told_at timestamp with time zone,
    telling_until timestamp with time zone,
    incident_id bigint NOT NULL
);

ALTER TABLE public.jobs_notice ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.jobs_notice_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.jobs_occurrence (
    kind character varying(20) NOT NULL,
    minute timestamp with time zone NOT NULL,
    subscription_id smallint NOT NULL,
    name text NOT NULL,
    count bigint NOT NULL
)
WITH (fillfactor='60', autovacuum_vacuum_scale_factor='0.05');

CREATE UNLOGGED TABLE public.jobs_pace (
    name text NOT NULL,
    next_start_at timestamp with time zone NOT NULL
)
WITH (fillfactor='50');

CREATE TABLE public.jobs_past_delivery (
    id bigint NOT NULL,
    subscription_name character varying(80) NOT NULL,
    event_id text NOT NULL,
    settled_at timestamp with time zone NOT NULL,
    suppressed boolean NOT NULL,
    receive_count smallint NOT NULL,
    first_received_at timestamp with time zone,
    failures jsonb NOT NULL
);

ALTER TABLE public.jobs_past_delivery ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.jobs_past_delivery_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.jobs_process (
    kind character varying(10) NOT NULL,
    owner text NOT NULL,
    started_at timestamp with time zone NOT NULL,
    beat_at timestamp with time zone NOT NULL,
    facts jsonb DEFAULT '{}'::jsonb NOT NULL,
    number integer
)
WITH (fillfactor='60', autovacuum_vacuum_scale_factor='0.05');

CREATE SEQUENCE public.jobs_process_number
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    MAXVALUE 8388607
    CACHE 1
    CYCLE;

CREATE UNLOGGED TABLE public.jobs_rate (
    subscription_id smallint NOT NULL,
    tokens double precision NOT NULL,
    filled_at timestamp with time zone NOT NULL
)
WITH (fillfactor='50');

CREATE TABLE public.jobs_redrive (
    id bigint NOT NULL,
    kind character varying(10) NOT NULL,
    selection text NOT NULL,
    total integer NOT NULL,
    rate_per_second smallint NOT NULL,
    stop_share double precision NOT NULL,
    by text NOT NULL,
    note text NOT NULL,
    told text DEFAULT ''::text NOT NULL,
    state character varying(10) DEFAULT 'running'::character varying NOT NULL,
    counts jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    next_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    stop_asked_by text DEFAULT ''::text NOT NULL,
    stopped_because text DEFAULT ''::text NOT NULL,
    ended_at timestamp with time zone,
    CONSTRAINT jobs_redrive_rate_per_second_check CHECK ((rate_per_second >= 0)),
    CONSTRAINT jobs_redrive_total_check CHECK ((total >= 0))
);

ALTER TABLE public.jobs_redrive ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.jobs_redrive_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.jobs_run (
    id bigint NOT NULL,
    scheduled_for timestamp with time zone NOT NULL,
    outcome character varying(10) NOT NULL,
    origin character varying(10) NOT NULL,
    reason text NOT NULL,
    error_class text NOT NULL,
    asked_by text NOT NULL,
    attempt smallint NOT NULL,
    due_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    noted_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    started_at timestamp with time zone,
    ended_at timestamp with time zone,
    token bigint,
    owner text NOT NULL,
    done bigint,
    total bigint,
    counts jsonb NOT NULL,
    earlier jsonb NOT NULL,
    job character varying(60) NOT NULL,
    CONSTRAINT jobs_run_begun CHECK ((((attempt >= 1) AND ((outcome)::text = ANY ((ARRAY['running'::character varying, 'ran'::character varying, 'failed'::character varying, 'crashed'::character varying])::text[])) AND (started_at IS NOT NULL)) OR ((NOT ((outcome)::text = ANY ((ARRAY['running'::character varying, 'ran'::character varying, 'failed'::character varying, 'crashed'::character varying])::text[]))) AND (started_at IS NULL)))),
    CONSTRAINT jobs_run_known_words CHECK ((((origin)::text = ANY ((ARRAY['slot'::character varying, 'caught_up'::character varying, 'by_hand'::character varying])::text[])) AND ((outcome)::text = ANY ((ARRAY['waiting'::character varying, 'running'::character varying, 'ran'::character varying, 'failed'::character varying, 'crashed'::character varying, 'skipped'::character varying, 'missed'::character varying, 'paused'::character varying])::text[])))),
    CONSTRAINT jobs_run_token_while_running CHECK (((((outcome)::text = 'running'::text) AND (token IS NOT NULL)) OR ((NOT ((outcome)::text = 'running'::text)) AND (token IS NULL)))),
    CONSTRAINT jobs_run_under_way_or_ended CHECK ((((ended_at IS NULL) AND ((outcome)::text = ANY ((ARRAY['waiting'::character varying, 'running'::character varying])::text[]))) OR ((NOT ((outcome)::text = ANY ((ARRAY['waiting'::character varying, 'running'::character varying])::text[]))) AND (ended_at IS NOT NULL))))
);

ALTER TABLE public.jobs_run ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.jobs_run_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.jobs_sampler (
    id smallint NOT NULL,
    counted_at timestamp with time zone NOT NULL,
    took interval NOT NULL,
    arrivals_until timestamp with time zone NOT NULL,
    CONSTRAINT jobs_sampler_one CHECK ((id = 1))
)
WITH (fillfactor='60', autovacuum_vacuum_scale_factor='0.05');

CREATE TABLE public.jobs_subscription (
    id smallint NOT NULL,
    name character varying(80) NOT NULL,
    message_types jsonb NOT NULL,
    ordered boolean NOT NULL,
    partitions smallint NOT NULL,
    paused_at timestamp with time zone,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    batch smallint,
    concurrency smallint,
    rate_per_second double precision,
    salt smallint NOT NULL,
    CONSTRAINT jobs_subscription_batch_check CHECK ((batch >= 0)),
    CONSTRAINT jobs_subscription_concurrency_check CHECK ((concurrency >= 0)),
    CONSTRAINT jobs_subscription_limits CHECK ((((batch IS NULL) OR (batch >= 1)) AND ((concurrency IS NULL) OR (concurrency >= 1)) AND ((rate_per_second IS NULL) OR (rate_per_second > (0.0)::double precision)))),
    CONSTRAINT jobs_subscription_partitions CHECK ((partitions >= 1)),
    CONSTRAINT jobs_subscription_partitions_check CHECK ((partitions >= 0)),
    CONSTRAINT jobs_subscription_salt CHECK ((salt >= 1)),
    CONSTRAINT jobs_subscription_salt_check CHECK ((salt >= 0))
);

ALTER TABLE public.jobs_subscription ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.jobs_subscription_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.mfa_authenticator (
    id bigint NOT NULL,
    type character varying(20) NOT NULL,
    data jsonb NOT NULL,
    user_id bigint NOT NULL,
    created_at timestamp with time zone NOT NULL,
    last_used_at timestamp with time zone
);

ALTER TABLE public.mfa_authenticator ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.mfa_authenticator_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_availability (
    id bigint NOT NULL,
    merchant_id character varying(40) NOT NULL,
    price_usd numeric(10,2),
    observed_at timestamp with time zone NOT NULL,
    event_id text NOT NULL,
    recorded_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    wine_id character varying(40) NOT NULL,
    CONSTRAINT pricing_availability_price CHECK (((price_usd IS NULL) OR (price_usd > (0)::numeric)))
);

ALTER TABLE public.pricing_availability ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_availability_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_biggestdrop (
    wine_id character varying(40) NOT NULL,
    price_usd numeric(10,2) NOT NULL,
    earlier_price_usd numeric(10,2) NOT NULL,
    percent numeric(4,1) NOT NULL
);

CREATE TABLE public.pricing_cataloguefile (
    id bigint NOT NULL,
    name character varying(200) NOT NULL,
    sha256 character varying(64) NOT NULL,
    bytes bigint NOT NULL,
    as_of timestamp with time zone NOT NULL,
    received_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    finished_at timestamp with time zone,
    status character varying(9) NOT NULL,
    error text NOT NULL,
    shrunken boolean NOT NULL,
    broken boolean NOT NULL,
    late boolean NOT NULL,
    settings jsonb,
    style jsonb,
    reading bigint,
    stage character varying(60) NOT NULL,
    seen integer NOT NULL,
    rows integer NOT NULL,
    unread integer NOT NULL,
    nameless integer NOT NULL,
    bare integer NOT NULL,
    cursor integer NOT NULL,
    changed integer NOT NULL,
    unchanged integer NOT NULL,
    stale integer NOT NULL,
    held integer NOT NULL,
    unmatched integer NOT NULL,
    kept integer NOT NULL,
    rejected integer NOT NULL,
    absent integer,
    absent_done integer NOT NULL,
    withdrawn integer NOT NULL,
    lease_token character varying(32) NOT NULL,
    leased_until timestamp with time zone,
    merchant_id character varying(40) NOT NULL,
    queued boolean NOT NULL,
    charset character varying(40) DEFAULT ''::character varying NOT NULL,
    open_end boolean,
    problems jsonb,
    CONSTRAINT pricing_catalogue_finished CHECK ((((finished_at IS NOT NULL) AND ((status)::text = ANY ((ARRAY['done'::character varying, 'refused'::character varying])::text[]))) OR ((NOT ((status)::text = ANY ((ARRAY['done'::character varying, 'refused'::character varying])::text[]))) AND (finished_at IS NULL)))),
    CONSTRAINT pricing_catalogue_refused_says_why CHECK (((NOT ((status)::text = 'refused'::text)) OR (NOT (error = ''::text)))),
    CONSTRAINT pricing_cataloguefile_absent_check CHECK ((absent >= 0)),
    CONSTRAINT pricing_cataloguefile_absent_done_check CHECK ((absent_done >= 0)),
    CONSTRAINT pricing_cataloguefile_bare_check CHECK ((bare >= 0)),
    CONSTRAINT pricing_cataloguefile_changed_check CHECK ((changed >= 0)),
    CONSTRAINT pricing_cataloguefile_cursor_check CHECK ((cursor >= 0)),
    CONSTRAINT pricing_cataloguefile_held_check CHECK ((held >= 0)),
    CONSTRAINT pricing_cataloguefile_kept_check CHECK ((kept >= 0)),
    CONSTRAINT pricing_cataloguefile_nameless_check CHECK ((nameless >= 0)),
    CONSTRAINT pricing_cataloguefile_rejected_check CHECK ((rejected >= 0)),
    CONSTRAINT pricing_cataloguefile_rows_check CHECK ((rows >= 0)),
    CONSTRAINT pricing_cataloguefile_seen_check CHECK ((seen >= 0)),
    CONSTRAINT pricing_cataloguefile_stale_check CHECK ((stale >= 0)),
    CONSTRAINT pricing_cataloguefile_unchanged_check CHECK ((unchanged >= 0)),
    CONSTRAINT pricing_cataloguefile_unmatched_check CHECK ((unmatched >= 0)),
    CONSTRAINT pricing_cataloguefile_unread_check CHECK ((unread >= 0)),
    CONSTRAINT pricing_cataloguefile_withdrawn_check CHECK ((withdrawn >= 0))
);

ALTER TABLE public.pricing_cataloguefile ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_cataloguefile_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_cataloguepiece (
    id bigint NOT NULL,
    number integer NOT NULL,
    data bytea NOT NULL,
    file_id bigint NOT NULL,
    CONSTRAINT pricing_cataloguepiece_number_check CHECK ((number >= 0))
);

ALTER TABLE public.pricing_cataloguepiece ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_cataloguepiece_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_catalogueremark (
    id bigint NOT NULL,
    kind character varying(8) NOT NULL,
    line integer,
    field character varying(60) NOT NULL,
    reason character varying(500) NOT NULL,
    source_id character varying(200) NOT NULL,
    file_id bigint NOT NULL,
    CONSTRAINT pricing_catalogueremark_line_check CHECK ((line >= 0))
);

ALTER TABLE public.pricing_catalogueremark ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_catalogueremark_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_cataloguesettings (
    merchant_id character varying(40) NOT NULL,
    format character varying(20) NOT NULL,
    encoding character varying(20) NOT NULL,
    delimiter character varying(1) NOT NULL,
    decimal_sign character varying(1) NOT NULL,
    unit character varying(8) NOT NULL,
    currency character varying(3) NOT NULL,
    tax character varying(8) NOT NULL,
    columns jsonb NOT NULL,
    absent character varying(8) NOT NULL,
    smallest_share smallint NOT NULL,
    open_end boolean NOT NULL,
    take_broken boolean NOT NULL,
    rows integer,
    as_of timestamp with time zone,
    CONSTRAINT pricing_catalogue_currency CHECK ((((currency)::text = ''::text) OR ((currency)::text = ANY ((ARRAY['AED'::character varying, 'AFN'::character varying, 'ALL'::character varying, 'AMD'::character varying, 'AOA'::character varying, 'ARS'::character varying, 'AUD'::character varying, 'AWG'::character varying, 'AZN'::character varying, 'BAM'::character varying, 'BBD'::character varying, 'BDT'::character varying, 'BHD'::character varying, 'BIF'::character varying, 'BMD'::character varying, 'BND'::character varying, 'BOB'::character varying, 'BRL'::character varying, 'BSD'::character varying, 'BTN'::character varying, 'BWP'::character varying, 'BYN'::character varying, 'BZD'::character varying, 'CAD'::character varying, 'CDF'::character varying, 'CHF'::character varying, 'CLP'::character varying, 'CNY'::character varying, 'COP'::character varying, 'CRC'::character varying, 'CUP'::character varying, 'CVE'::character varying, 'CZK'::character varying, 'DJF'::character varying, 'DKK'::character varying, 'DOP'::character varying, 'DZD'::character varying, 'EGP'::character varying, 'ERN'::character varying, 'ETB'::character varying, 'EUR'::character varying, 'FJD'::character varying, 'FKP'::character varying, 'GBP'::character varying, 'GEL'::character varying, 'GHS'::character varying, 'GIP'::character varying, 'GMD'::character varying, 'GNF'::character varying, 'GTQ'::character varying, 'GYD'::character varying, 'HKD'::character varying, 'HNL'::character varying, 'HTG'::character varying, 'HUF'::character varying, 'IDR'::character varying, 'ILS'::character varying, 'INR'::character varying, 'IQD'::character varying, 'IRR'::character varying, 'ISK'::character varying, 'JMD'::character varying, 'JOD'::character varying, 'JPY'::character varying, 'KES'::character varying, 'KGS'::character varying, 'KHR'::character varying, 'KMF'::character varying, 'KPW'::character varying, 'KRW'::character varying, 'KWD'::character varying, 'KYD'::character varying, 'KZT'::character varying, 'LAK'::character varying, 'LBP'::character varying, 'LKR'::character varying, 'LRD'::character varying, 'LSL'::character varying, 'LYD'::character varying, 'MAD'::character varying, 'MDL'::character varying, 'MGA'::character varying, 'MKD'::character varying, 'MMK'::character varying, 'MNT'::character varying, 'MOP'::character varying, 'MRU'::character varying, 'MUR'::character varying, 'MVR'::character varying, 'MWK'::character varying, 'MXN'::character varying, 'MYR'::character varying, 'MZN'::character varying, 'NAD'::character varying, 'NGN'::character varying, 'NIO'::character varying, 'NOK'::character varying, 'NPR'::character varying, 'NZD'::character varying, 'OMR'::character varying, 'PAB'::character varying, 'PEN'::character varying, 'PGK'::character varying, 'PHP'::character varying, 'PKR'::character varying, 'PLN'::character varying, 'PYG'::character varying, 'QAR'::character varying, 'RON'::character varying, 'RSD'::character varying, 'RUB'::character varying, 'RWF'::character varying, 'SAR'::character varying, 'SBD'::character varying, 'SCR'::character varying, 'SDG'::character varying, 'SEK'::character varying, 'SGD'::character varying, 'SHP'::character varying, 'SLE'::character varying, 'SOS'::character varying, 'SRD'::character varying, 'SSP'::character varying, 'STN'::character varying, 'SVC'::character varying, 'SYP'::character varying, 'SZL'::character varying, 'THB'::character varying, 'TJS'::character varying, 'TMT'::character varying, 'TND'::character varying, 'TOP'::character varying, 'TRY'::character varying, 'TTD'::character varying, 'TWD'::character varying, 'TZS'::character varying, 'UAH'::character varying, 'UGX'::character varying, 'USD'::character varying, 'UYU'::character varying, 'UZS'::character varying, 'VED'::character varying, 'VES'::character varying, 'VND'::character varying, 'VUV'::character varying, 'WST'::character varying, 'XAF'::character varying, 'XCD'::character varying, 'XCG'::character varying, 'XOF'::character varying, 'XPF'::character varying, 'YER'::character varying, 'ZAR'::character varying, 'ZMW'::character varying, 'ZWG'::character varying])::text[])))),
    CONSTRAINT pricing_catalogue_share CHECK (((smallest_share >= 1) AND (smallest_share <= 100))),
    CONSTRAINT pricing_cataloguesettings_rows_check CHECK ((rows >= 0)),
    CONSTRAINT pricing_cataloguesettings_smallest_share_check CHECK ((smallest_share >= 0))
);

CREATE TABLE public.pricing_dailyprice (
    day date NOT NULL,
    low numeric(10,2),
    high numeric(10,2),
    close numeric(10,2),
    average numeric(10,2),
    offers integer NOT NULL,
    asked jsonb NOT NULL,
    wine_id character varying(40) NOT NULL,
    CONSTRAINT pricing_dailyprice_offers CHECK ((((average IS NULL) AND (close IS NULL) AND (offers = 0)) OR ((average >= close) AND (close <= high) AND (low <= close) AND (offers > 0)))),
    CONSTRAINT pricing_dailyprice_offers_check CHECK ((offers >= 0))
)
WITH (fillfactor='80');

CREATE TABLE public.pricing_exchangerate (
    id bigint NOT NULL,
    currency character varying(3) NOT NULL,
    day date NOT NULL,
    per_eur numeric(18,8) NOT NULL,
    source character varying(40) NOT NULL,
    CONSTRAINT pricing_exchangerate_positive CHECK ((per_eur > (0)::numeric))
);

ALTER TABLE public.pricing_exchangerate ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_exchangerate_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_feedanswer (
    id bigint NOT NULL,
    key character varying(200) NOT NULL,
    body_sha256 character varying(64) NOT NULL,
    answer jsonb,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    merchant_id character varying(40) NOT NULL
);

ALTER TABLE public.pricing_feedanswer ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_feedanswer_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_feedkey (
    id bigint NOT NULL,
    prefix character varying(12) NOT NULL,
    secret_sha256 character varying(64) NOT NULL,
    note character varying(120) NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    expires_at timestamp with time zone,
    revoked_at timestamp with time zone,
    merchant_id character varying(40) NOT NULL
);

ALTER TABLE public.pricing_feedkey ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_feedkey_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE UNLOGGED TABLE public.pricing_feedrate (
    merchant_id character varying(40) NOT NULL,
    minute timestamp with time zone NOT NULL,
    requests integer NOT NULL,
    CONSTRAINT pricing_feedrate_requests_check CHECK ((requests >= 0))
);

CREATE TABLE public.pricing_fetchhost (
    host text NOT NULL,
    free_at timestamp with time zone NOT NULL,
    next_start_at timestamp with time zone NOT NULL,
    failures integer NOT NULL,
    robots text DEFAULT ''::text NOT NULL,
    robots_at timestamp with time zone,
    CONSTRAINT pricing_fetchhost_failures_check CHECK ((failures >= 0))
);

CREATE TABLE public.pricing_heldprice (
    id bigint NOT NULL,
    price_usd numeric(10,2),
    last_price_usd numeric(10,2),
    occurred_at timestamp with time zone NOT NULL,
    reason character varying(200) NOT NULL,
    held_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    merchant_id character varying(40) NOT NULL,
    wine_id character varying(40) NOT NULL,
    attributes jsonb DEFAULT '{}'::jsonb NOT NULL,
    cause character varying(10) DEFAULT 'jump'::character varying NOT NULL,
    native_currency character varying(3) DEFAULT ''::character varying NOT NULL,
    native_price numeric(14,2),
    seen_at timestamp with time zone,
    tax character varying(8) DEFAULT ''::character varying NOT NULL,
    url character varying(1000) DEFAULT ''::character varying NOT NULL,
    image_url character varying(1000) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT pricing_heldprice_native CHECK (((((native_currency)::text = ''::text) AND (native_price IS NULL)) OR (((native_currency)::text ~ '^[A-Z]{3}$'::text) AND (native_price > (0)::numeric) AND (NOT ((native_currency)::text = 'USD'::text))))),
    CONSTRAINT pricing_heldprice_price CHECK (((price_usd IS NOT NULL) OR (native_price IS NOT NULL))),
    CONSTRAINT pricing_heldprice_tax CHECK (((tax)::text = ANY ((ARRAY['included'::character varying, 'excluded'::character varying, ''::character varying])::text[])))
);

ALTER TABLE public.pricing_heldprice ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_heldprice_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_ignoredwebhook (
    id bigint NOT NULL,
    system character varying(12) NOT NULL,
    count integer NOT NULL,
    last_topic character varying(100) NOT NULL,
    last_at timestamp with time zone NOT NULL,
    merchant_id character varying(40) NOT NULL,
    CONSTRAINT pricing_ignoredwebhook_count_check CHECK ((count >= 0))
);

ALTER TABLE public.pricing_ignoredwebhook ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_ignoredwebhook_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_listing (
    id bigint NOT NULL,
    source_id character varying(200) NOT NULL,
    title character varying(500) NOT NULL,
    name character varying(500) NOT NULL,
    vintage smallint,
    non_vintage boolean NOT NULL,
    pack smallint,
    size_ml integer,
    gtin character varying(14) NOT NULL,
    lwin character varying(7) NOT NULL,
    said_wine_id character varying(40) NOT NULL,
    unclear character varying(500) NOT NULL,
    matched_by character varying(10) NOT NULL,
    price numeric(14,2),
    currency character varying(3) NOT NULL,
    occurred_at timestamp with time zone,
    set_aside_at timestamp with time zone,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    merchant_id character varying(40) NOT NULL,
    wine_id character varying(40),
    file_asked bigint,
    file_said bigint,
    in_file boolean NOT NULL,
    url character varying(1000) DEFAULT ''::character varying NOT NULL,
    image_url character varying(1000) DEFAULT ''::character varying NOT NULL,
    category character varying(500) DEFAULT ''::character varying NOT NULL,
    missing_since timestamp with time zone,
    producer character varying(200) DEFAULT ''::character varying NOT NULL,
    counted_at timestamp with time zone,
    quantity integer,
    CONSTRAINT pricing_listing_matched CHECK ((((wine_id IS NULL) AND ((matched_by)::text = ''::text)) OR ((wine_id IS NOT NULL) AND (NOT ((matched_by)::text = ''::text))))),
    CONSTRAINT pricing_listing_pack_check CHECK ((pack >= 0)),
    CONSTRAINT pricing_listing_packing CHECK ((((pack IS NULL) AND (size_ml IS NULL)) OR ((pack >= 1) AND (size_ml >= 1)))),
    CONSTRAINT pricing_listing_price CHECK (((price IS NULL) OR (price > (0)::numeric))),
    CONSTRAINT pricing_listing_quantity_check CHECK ((quantity >= 0)),
    CONSTRAINT pricing_listing_size_ml_check CHECK ((size_ml >= 0)),
    CONSTRAINT pricing_listing_vintage_check CHECK ((vintage >= 0))
);

ALTER TABLE public.pricing_listing ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_listing_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_merchant (
    id character varying(40) NOT NULL,
    name character varying(120) NOT NULL,
    website character varying(200) NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    currency character varying(3) NOT NULL,
    unsaid_size_ml integer,
    tax character varying(8) DEFAULT ''::character varying NOT NULL,
    adds_wines boolean DEFAULT false NOT NULL,
    CONSTRAINT pricing_merchant_id CHECK (((id)::text ~ '^mch_[a-z0-9_]+$'::text)),
    CONSTRAINT pricing_merchant_tax CHECK (((tax)::text = ANY ((ARRAY['included'::character varying, 'excluded'::character varying, ''::character varying])::text[]))),
    CONSTRAINT pricing_merchant_unsaid_size_ml_check CHECK ((unsaid_size_ml >= 0))
);

CREATE TABLE public.pricing_offer (
    id bigint NOT NULL,
    price_usd numeric(10,2) NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    event_id text NOT NULL,
    updated_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    seen_at timestamp with time zone NOT NULL,
    merchant_id character varying(40) NOT NULL,
    wine_id character varying(40) NOT NULL,
    native_currency character varying(3) DEFAULT ''::character varying NOT NULL,
    native_price numeric(14,2),
    withdrawn_at timestamp with time zone,
    tax character varying(8) DEFAULT ''::character varying NOT NULL,
    url character varying(1000) DEFAULT ''::character varying NOT NULL,
    image_url character varying(1000) DEFAULT ''::character varying NOT NULL,
    CONSTRAINT pricing_offer_native CHECK (((((native_currency)::text = ''::text) AND (native_price IS NULL)) OR (((native_currency)::text ~ '^[A-Z]{3}$'::text) AND (native_price > (0)::numeric) AND (NOT ((native_currency)::text = 'USD'::text))))),
    CONSTRAINT pricing_offer_price CHECK ((price_usd > (0)::numeric)),
    CONSTRAINT pricing_offer_tax CHECK (((tax)::text = ANY ((ARRAY['included'::character varying, 'excluded'::character varying, ''::character varying])::text[])))
)
WITH (fillfactor='50');

ALTER TABLE public.pricing_offer ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_offer_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_picture (
    hash character varying(32) NOT NULL,
    small bytea NOT NULL,
    large bytea NOT NULL,
    email bytea NOT NULL,
    width smallint NOT NULL,
    height smallint NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    unused_since timestamp with time zone,
    CONSTRAINT pricing_picture_height_check CHECK ((height >= 0)),
    CONSTRAINT pricing_picture_width_check CHECK ((width >= 0))
);

CREATE TABLE public.pricing_pricehistory (
    id bigint NOT NULL,
    merchant_id character varying(40) NOT NULL,
    price_usd numeric(10,2) NOT NULL,
    observed_at timestamp with time zone NOT NULL,
    event_id text NOT NULL,
    late boolean NOT NULL,
    recorded_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    wine_id character varying(40) NOT NULL,
    CONSTRAINT pricing_history_price CHECK ((price_usd > (0)::numeric))
);

ALTER TABLE public.pricing_pricehistory ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_pricehistory_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_pricesource (
    id bigint NOT NULL,
    address character varying(1000) NOT NULL,
    kind character varying(12) NOT NULL,
    url text NOT NULL,
    format character varying(20) NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    followed_at timestamp with time zone,
    stopped_at timestamp with time zone,
    every interval DEFAULT '1 day'::interval NOT NULL,
    due_at timestamp with time zone,
    checked_at timestamp with time zone,
    succeeded_at timestamp with time zone,
    failures smallint DEFAULT 0 NOT NULL,
    error text DEFAULT ''::text NOT NULL,
    etag text DEFAULT ''::text NOT NULL,
    last_modified text DEFAULT ''::text NOT NULL,
    preview jsonb,
    file_id bigint,
    merchant_id character varying(40),
    wine_id character varying(40),
    forbidden_since timestamp with time zone,
    cached_pages bytea DEFAULT '\x'::bytea NOT NULL,
    CONSTRAINT pricing_pricesource_failures_check CHECK ((failures >= 0)),
    CONSTRAINT pricing_source_followed CHECK (((followed_at IS NULL) OR (NOT ((kind)::text = ''::text))))
);

ALTER TABLE public.pricing_pricesource ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_pricesource_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_rawbody (
    id bigint NOT NULL,
    source character varying(20) NOT NULL,
    headers jsonb NOT NULL,
    body bytea NOT NULL,
    size integer NOT NULL,
    received_at timestamp with time zone NOT NULL,
    merchant_id character varying(40) NOT NULL,
    CONSTRAINT pricing_rawbody_size_check CHECK ((size >= 0))
);

ALTER TABLE public.pricing_rawbody ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_rawbody_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_removedprice (
    event_id text NOT NULL,
    wine_id character varying(40) NOT NULL,
    merchant_id character varying(40) NOT NULL,
    price_usd numeric(10,2) NOT NULL,
    observed_at timestamp with time zone NOT NULL,
    late boolean NOT NULL,
    removed_at timestamp with time zone NOT NULL
);

CREATE TABLE public.pricing_searchword (
    word character varying(200) NOT NULL,
    parts text[] NOT NULL
);

CREATE TABLE public.pricing_shoprhythm (
    id bigint NOT NULL,
    system character varying(12) NOT NULL,
    since timestamp with time zone NOT NULL,
    last_at timestamp with time zone NOT NULL,
    period_began_at timestamp with time zone NOT NULL,
    longest interval NOT NULL,
    longest_before interval NOT NULL,
    merchant_id character varying(40) NOT NULL
);

ALTER TABLE public.pricing_shoprhythm ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_shoprhythm_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_signingsecret (
    id bigint NOT NULL,
    prefix character varying(12) NOT NULL,
    sealed text NOT NULL,
    note character varying(120) NOT NULL,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    expires_at timestamp with time zone,
    revoked_at timestamp with time zone,
    merchant_id character varying(40) NOT NULL,
    kind character varying(12) NOT NULL
);

ALTER TABLE public.pricing_signingsecret ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_signingsecret_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_variableproduct (
    id bigint NOT NULL,
    source_id character varying(200) NOT NULL,
    is_sold boolean NOT NULL,
    changed_at timestamp with time zone,
    variations jsonb NOT NULL,
    merchant_id character varying(40) NOT NULL
);

ALTER TABLE public.pricing_variableproduct ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.pricing_variableproduct_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.pricing_wine (
    id character varying(40) NOT NULL,
    name character varying(200) NOT NULL,
    producer character varying(200) NOT NULL,
    vintage smallint,
    size_ml integer NOT NULL,
    colour character varying(10) NOT NULL,
    country character varying(80) NOT NULL,
    region character varying(120) NOT NULL,
    retired_at timestamp with time zone,
    created_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    gtin character varying(14) NOT NULL,
    lwin character varying(7) NOT NULL,
    names text[] GENERATED ALWAYS AS (public.pricing_wine_names((name)::text, (producer)::text, (region)::text)) STORED,
    words text[] GENERATED ALWAYS AS (public.pricing_wine_words((name)::text, (producer)::text, (region)::text)) STORED,
    CONSTRAINT pricing_wine_gtin CHECK (((gtin)::text ~ '^([0-9]{14})?$'::text)),
    CONSTRAINT pricing_wine_id CHECK (((id)::text ~ '^wn_[A-Za-z0-9_]+$'::text)),
    CONSTRAINT pricing_wine_lwin CHECK (((lwin)::text ~ '^([0-9]{7})?$'::text)),
    CONSTRAINT pricing_wine_size CHECK (((size_ml >= 50) AND (size_ml <= 30000))),
    CONSTRAINT pricing_wine_size_ml_check CHECK ((size_ml >= 0)),
    CONSTRAINT pricing_wine_vintage CHECK (((vintage IS NULL) OR ((vintage >= 1700) AND (vintage <= 2200)))),
    CONSTRAINT pricing_wine_vintage_check CHECK ((vintage >= 0))
);

CREATE TABLE public.pricing_winedocument (
    wine_id character varying(40) NOT NULL,
    words tsvector NOT NULL,
    place text NOT NULL COLLATE pg_catalog."C",
    vintage smallint,
    colour character varying(10) NOT NULL,
    offers integer NOT NULL,
    best_usd numeric(10,2),
    price_band smallint DEFAULT 17 NOT NULL,
    CONSTRAINT pricing_document_offers CHECK ((((best_usd IS NULL) AND (offers = 0)) OR ((best_usd IS NOT NULL) AND (offers > 0)))),
    CONSTRAINT pricing_winedocument_offers_check CHECK ((offers >= 0)),
    CONSTRAINT pricing_winedocument_price_band_check CHECK ((price_band >= 0)),
    CONSTRAINT pricing_winedocument_vintage_check CHECK ((vintage >= 0))
)
WITH (fillfactor='70');

CREATE TABLE public.pricing_winepicture (
    wine_id character varying(40) NOT NULL,
    url text NOT NULL,
    etag text DEFAULT ''::text NOT NULL,
    last_modified text DEFAULT ''::text NOT NULL,
    due_at timestamp with time zone NOT NULL,
    tried_at timestamp with time zone,
    failures smallint DEFAULT 0 NOT NULL,
    error text DEFAULT ''::text NOT NULL,
    picture_id character varying(32),
    CONSTRAINT pricing_winepicture_failures_check CHECK ((failures >= 0))
);

CREATE TABLE public.processed_messages (
    consumer_name text NOT NULL,
    event_id text NOT NULL,
    processed_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.purchases_card (
    user_id bigint NOT NULL,
    customer_id character varying(100) NOT NULL,
    method_id character varying(100) NOT NULL,
    label character varying(100) NOT NULL,
    changed_at timestamp with time zone NOT NULL
);

CREATE TABLE public.purchases_dispute (
    dispute_id character varying(100) NOT NULL,
    status character varying(50) NOT NULL,
    respond_by timestamp with time zone,
    reported_at timestamp with time zone NOT NULL,
    purchase_id bigint NOT NULL
);

CREATE TABLE public.purchases_entry (
    id bigint NOT NULL,
    kind character varying(10) NOT NULL,
    event character varying(20) NOT NULL,
    came_from character varying(20) NOT NULL,
    state character varying(20) NOT NULL,
    says character varying(500) NOT NULL,
    by character varying(40) NOT NULL,
    at timestamp with time zone NOT NULL,
    purchase_id bigint NOT NULL
);

ALTER TABLE public.purchases_entry ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.purchases_entry_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.purchases_money (
    id bigint NOT NULL,
    kind character varying(10) NOT NULL,
    amount numeric(16,2) NOT NULL,
    currency character varying(3) NOT NULL,
    provider_id character varying(100) NOT NULL,
    fee numeric(16,2),
    at timestamp with time zone NOT NULL,
    purchase_id bigint NOT NULL,
    CONSTRAINT purchases_money_amount CHECK ((amount > (0)::numeric))
);

ALTER TABLE public.purchases_money ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.purchases_money_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.purchases_providerreport (
    event_id character varying(100) NOT NULL,
    kind character varying(100) NOT NULL,
    received_at timestamp with time zone NOT NULL
);

CREATE TABLE public.purchases_purchase (
    id bigint NOT NULL,
    reference character varying(24) NOT NULL,
    token character varying(32) NOT NULL,
    merchant_name character varying(120) NOT NULL,
    wine_name character varying(220) NOT NULL,
    quantity smallint NOT NULL,
    unit_price numeric(14,2) NOT NULL,
    amount numeric(16,2) NOT NULL,
    currency character varying(3) NOT NULL,
    state character varying(20) NOT NULL,
    reserved_until timestamp with time zone NOT NULL,
    created_at timestamp with time zone NOT NULL,
    changed_at timestamp with time zone NOT NULL,
    reason character varying(200) NOT NULL,
    customer_id character varying(100) NOT NULL,
    method_id character varying(100) NOT NULL,
    card_label character varying(100) NOT NULL,
    intent_id character varying(100) NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    asked_at timestamp with time zone,
    buyer_id bigint,
    item_id bigint NOT NULL,
    buyer_email character varying(254) DEFAULT ''::character varying NOT NULL,
    bank_url text DEFAULT ''::text NOT NULL,
    ship_to text DEFAULT ''::text NOT NULL,
    shipping numeric(16,2) DEFAULT 0 NOT NULL,
    arrived_at timestamp with time zone,
    shipped_at timestamp with time zone,
    tracking character varying(100) DEFAULT ''::character varying NOT NULL,
    canceled_at timestamp with time zone,
    CONSTRAINT purchases_purchase_attempts_check CHECK ((attempts >= 0)),
    CONSTRAINT purchases_purchase_quantity_check CHECK ((quantity >= 0)),
    CONSTRAINT purchases_purchase_state CHECK (((state)::text = ANY ((ARRAY['charging'::character varying, 'asking'::character varying, 'lapsed'::character varying, 'calling_off'::character varying, 'notifying'::character varying, 'refunding'::character varying, 'charge_unclear'::character varying, 'refund_unclear'::character varying, 'completed'::character varying, 'released'::character varying, 'refunded'::character varying, 'resolved'::character varying])::text[]))),
    CONSTRAINT purchases_purchase_total CHECK (((amount = ((unit_price * (quantity)::numeric) + shipping)) AND (quantity > 0) AND (shipping >= (0)::numeric) AND (amount > (0)::numeric)))
);

ALTER TABLE public.purchases_purchase ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.purchases_purchase_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.purchases_purchasemail (
    id bigint NOT NULL,
    kind character varying(10) NOT NULL,
    state character varying(10) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    settled_at timestamp with time zone,
    purchase_id bigint NOT NULL,
    CONSTRAINT purchases_mail_settled CHECK ((((settled_at IS NULL) AND ((state)::text = 'queued'::text)) OR ((NOT ((state)::text = 'queued'::text)) AND (settled_at IS NOT NULL))))
);

ALTER TABLE public.purchases_purchasemail ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.purchases_purchasemail_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.purchases_removal (
    id bigint NOT NULL,
    customer_id character varying(100) NOT NULL,
    method_id character varying(100) NOT NULL,
    created_at timestamp with time zone NOT NULL,
    ask_at timestamp with time zone NOT NULL
);

ALTER TABLE public.purchases_removal ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.purchases_removal_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.purchases_seller (
    merchant_id character varying(40) NOT NULL,
    orders_to character varying(254) NOT NULL,
    stock_from_feed boolean DEFAULT false NOT NULL,
    shipping_rates text DEFAULT ''::text NOT NULL,
    tax_percent numeric(4,2) DEFAULT 0 NOT NULL
);

CREATE TABLE public.purchases_stockitem (
    id bigint NOT NULL,
    on_hand integer NOT NULL,
    reserved integer DEFAULT 0 NOT NULL,
    price numeric(14,2) NOT NULL,
    currency character varying(3) NOT NULL,
    changed_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    merchant_id character varying(40) NOT NULL,
    wine_id character varying(40) NOT NULL,
    counted integer,
    counted_at timestamp with time zone,
    missing integer DEFAULT 0 NOT NULL,
    CONSTRAINT purchases_stockitem_counted_check CHECK ((counted >= 0)),
    CONSTRAINT purchases_stockitem_missing_check CHECK ((missing >= 0)),
    CONSTRAINT purchases_stockitem_on_hand_check CHECK ((on_hand >= 0)),
    CONSTRAINT purchases_stockitem_price CHECK ((((currency)::text ~ '^[A-Z]{3}$'::text) AND (price > (0)::numeric))),
    CONSTRAINT purchases_stockitem_reserved CHECK ((reserved <= on_hand)),
    CONSTRAINT purchases_stockitem_reserved_check CHECK ((reserved >= 0))
);

ALTER TABLE public.purchases_stockitem ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.purchases_stockitem_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE ONLY public.jobs_message ATTACH PARTITION public.jobs_message_default DEFAULT;

ALTER TABLE ONLY public.jobs_delivery ALTER COLUMN id SET DEFAULT nextval('public.jobs_delivery_id'::regclass);

ALTER TABLE ONLY public.jobs_message ALTER COLUMN id SET DEFAULT nextval('public.jobs_message_id'::regclass);

ALTER TABLE ONLY public.account_emailaddress
    ADD CONSTRAINT account_emailaddress_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.account_emailaddress
    ADD CONSTRAINT account_emailaddress_user_id_email_987c8728_uniq UNIQUE (user_id, email);

ALTER TABLE ONLY public.account_emailconfirmation
    ADD CONSTRAINT account_emailconfirmation_key_key UNIQUE (key);

ALTER TABLE ONLY public.account_emailconfirmation
    ADD CONSTRAINT account_emailconfirmation_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.accounts_accountmail
    ADD CONSTRAINT accounts_accountmail_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.accounts_cacheentry
    ADD CONSTRAINT accounts_cacheentry_pkey PRIMARY KEY (key);

ALTER TABLE ONLY public.accounts_session
    ADD CONSTRAINT accounts_session_pkey PRIMARY KEY (session_key);

ALTER TABLE ONLY public.accounts_user
    ADD CONSTRAINT accounts_user_email_key UNIQUE (email);

ALTER TABLE ONLY public.accounts_user_groups
    ADD CONSTRAINT accounts_user_groups_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.accounts_user_groups
    ADD CONSTRAINT accounts_user_groups_user_id_group_id_59c0b32f_uniq UNIQUE (user_id, group_id);

ALTER TABLE ONLY public.accounts_user
    ADD CONSTRAINT accounts_user_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.accounts_user_user_permissions
    ADD CONSTRAINT accounts_user_user_permi_user_id_permission_id_2ab516c2_uniq UNIQUE (user_id, permission_id);

ALTER TABLE ONLY public.accounts_user_user_permissions
    ADD CONSTRAINT accounts_user_user_permissions_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_alert
    ADD CONSTRAINT alerts_alert_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_atomfeed
    ADD CONSTRAINT alerts_atomfeed_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_atomfeed
    ADD CONSTRAINT alerts_atomfeed_token_sha256_key UNIQUE (token_sha256);

ALTER TABLE ONLY public.alerts_atomfeed
    ADD CONSTRAINT alerts_atomfeed_user_id_key UNIQUE (user_id);

ALTER TABLE ONLY public.alerts_channel
    ADD CONSTRAINT alerts_channel_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_channeldelivery
    ADD CONSTRAINT alerts_channeldelivery_identity UNIQUE (channel_id, notification_id);

ALTER TABLE ONLY public.alerts_channeldelivery
    ADD CONSTRAINT alerts_channeldelivery_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_decision
    ADD CONSTRAINT alerts_decision_identity UNIQUE (alert_id, event_id);

ALTER TABLE ONLY public.alerts_decision
    ADD CONSTRAINT alerts_decision_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_digest
    ADD CONSTRAINT alerts_digest_identity UNIQUE (user_id, monday);

ALTER TABLE ONLY public.alerts_digest
    ADD CONSTRAINT alerts_digest_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_digestweek
    ADD CONSTRAINT alerts_digestweek_pkey PRIMARY KEY (monday);

ALTER TABLE ONLY public.alerts_mailwish
    ADD CONSTRAINT alerts_mailwish_pkey PRIMARY KEY (user_id);

ALTER TABLE ONLY public.alerts_notification
    ADD CONSTRAINT alerts_notification_identity UNIQUE (alert_id, event_id);

ALTER TABLE ONLY public.alerts_notification
    ADD CONSTRAINT alerts_notification_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_pagerequest
    ADD CONSTRAINT alerts_pagerequest_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_pendingalert
    ADD CONSTRAINT alerts_pendingalert_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_seenprice
    ADD CONSTRAINT alerts_seenprice_identity UNIQUE (wine_id, merchant_id);

ALTER TABLE ONLY public.alerts_seenprice
    ADD CONSTRAINT alerts_seenprice_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_suppression
    ADD CONSTRAINT alerts_suppression_pkey PRIMARY KEY (user_id);

ALTER TABLE ONLY public.alerts_unsubscribekey
    ADD CONSTRAINT alerts_unsubscribekey_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.alerts_unsubscribekey
    ADD CONSTRAINT alerts_unsubscribekey_sha256_key UNIQUE (sha256);

ALTER TABLE ONLY public.auth_group
    ADD CONSTRAINT auth_group_name_key UNIQUE (name);

ALTER TABLE ONLY public.auth_group_permissions
    ADD CONSTRAINT auth_group_permissions_group_id_permission_id_0cd325b0_uniq UNIQUE (group_id, permission_id);

ALTER TABLE ONLY public.auth_group_permissions
    ADD CONSTRAINT auth_group_permissions_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.auth_group
    ADD CONSTRAINT auth_group_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.auth_permission
    ADD CONSTRAINT auth_permission_content_type_id_codename_01ab375a_uniq UNIQUE (content_type_id, codename);

ALTER TABLE ONLY public.auth_permission
    ADD CONSTRAINT auth_permission_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.cellars_bottle
    ADD CONSTRAINT cellars_bottle_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.cellars_cellar
    ADD CONSTRAINT cellars_cellar_owner_id_key UNIQUE (owner_id);

ALTER TABLE ONLY public.cellars_cellar
    ADD CONSTRAINT cellars_cellar_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.cellars_consumption
    ADD CONSTRAINT cellars_consumption_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.cellars_import
    ADD CONSTRAINT cellars_import_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.cellars_night
    ADD CONSTRAINT cellars_night_pkey PRIMARY KEY (day);

ALTER TABLE ONLY public.cellars_nightprice
    ADD CONSTRAINT cellars_nightprice_pkey PRIMARY KEY (day, wine_id);

ALTER TABLE ONLY public.cellars_valuation
    ADD CONSTRAINT cellars_valuation_identity UNIQUE (cellar_id, day);

ALTER TABLE ONLY public.cellars_valuation
    ADD CONSTRAINT cellars_valuation_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.cellars_valuationlines
    ADD CONSTRAINT cellars_valuationlines_pkey PRIMARY KEY (cellar_id, day);

ALTER TABLE ONLY public.django_admin_log
    ADD CONSTRAINT django_admin_log_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.django_content_type
    ADD CONSTRAINT django_content_type_app_label_model_76bd3d3b_uniq UNIQUE (app_label, model);

ALTER TABLE ONLY public.django_content_type
    ADD CONSTRAINT django_content_type_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.django_migrations
    ADD CONSTRAINT django_migrations_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.django_session
    ADD CONSTRAINT django_session_pkey PRIMARY KEY (session_key);

ALTER TABLE ONLY public.jobs_audit
    ADD CONSTRAINT jobs_audit_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.jobs_breaker
    ADD CONSTRAINT jobs_breaker_pkey PRIMARY KEY (name);

ALTER TABLE ONLY public.jobs_census
    ADD CONSTRAINT jobs_census_pkey PRIMARY KEY (subscription_id, part);

ALTER TABLE ONLY public.jobs_deadletter
    ADD CONSTRAINT jobs_deadletter_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.jobs_deadletter_tally
    ADD CONSTRAINT jobs_deadletter_tally_pkey PRIMARY KEY (fingerprint, hour, origin);

ALTER TABLE ONLY public.jobs_delivery
    ADD CONSTRAINT jobs_delivery_pkey PRIMARY KEY (subscription_id, part, id);

ALTER TABLE ONLY public.jobs_incident
    ADD CONSTRAINT jobs_incident_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.jobs_job
    ADD CONSTRAINT jobs_job_pkey PRIMARY KEY (name);

ALTER TABLE ONLY public.jobs_lock
    ADD CONSTRAINT jobs_lock_pkey PRIMARY KEY (job);

ALTER TABLE ONLY public.jobs_message
    ADD CONSTRAINT jobs_message_pkey PRIMARY KEY (published_at, id);

ALTER TABLE ONLY public.jobs_message_default
    ADD CONSTRAINT jobs_message_default_pkey PRIMARY KEY (published_at, id);

ALTER TABLE ONLY public.jobs_minute
    ADD CONSTRAINT jobs_minute_pkey PRIMARY KEY (minute, subscription_id, part);

ALTER TABLE ONLY public.jobs_notice
    ADD CONSTRAINT jobs_notice_once UNIQUE (incident_id, turn, way);

ALTER TABLE ONLY public.jobs_notice
    ADD CONSTRAINT jobs_notice_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.jobs_occurrence
    ADD CONSTRAINT jobs_occurrence_pkey PRIMARY KEY (kind, minute, subscription_id, name);

ALTER TABLE ONLY public.jobs_pace
    ADD CONSTRAINT jobs_pace_pkey PRIMARY KEY (name);

ALTER TABLE ONLY public.jobs_past_delivery
    ADD CONSTRAINT jobs_past_delivery_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.jobs_process
    ADD CONSTRAINT jobs_process_pkey PRIMARY KEY (kind, owner);

ALTER TABLE ONLY public.jobs_rate
    ADD CONSTRAINT jobs_rate_pkey PRIMARY KEY (subscription_id);

ALTER TABLE ONLY public.jobs_redrive
    ADD CONSTRAINT jobs_redrive_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.jobs_run
    ADD CONSTRAINT jobs_run_one_per_slot UNIQUE (job, scheduled_for);

ALTER TABLE ONLY public.jobs_run
    ADD CONSTRAINT jobs_run_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.jobs_sampler
    ADD CONSTRAINT jobs_sampler_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.jobs_subscription
    ADD CONSTRAINT jobs_subscription_name_key UNIQUE (name);

ALTER TABLE ONLY public.jobs_subscription
    ADD CONSTRAINT jobs_subscription_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.mfa_authenticator
    ADD CONSTRAINT mfa_authenticator_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_availability
    ADD CONSTRAINT pricing_availability_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_biggestdrop
    ADD CONSTRAINT pricing_biggestdrop_pkey PRIMARY KEY (wine_id);

ALTER TABLE ONLY public.pricing_cataloguefile
    ADD CONSTRAINT pricing_cataloguefile_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_cataloguepiece
    ADD CONSTRAINT pricing_cataloguepiece_identity UNIQUE (file_id, number);

ALTER TABLE ONLY public.pricing_cataloguepiece
    ADD CONSTRAINT pricing_cataloguepiece_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_catalogueremark
    ADD CONSTRAINT pricing_catalogueremark_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_cataloguesettings
    ADD CONSTRAINT pricing_cataloguesettings_pkey PRIMARY KEY (merchant_id);

ALTER TABLE ONLY public.pricing_dailyprice
    ADD CONSTRAINT pricing_dailyprice_pkey PRIMARY KEY (wine_id, day);

ALTER TABLE ONLY public.pricing_exchangerate
    ADD CONSTRAINT pricing_exchangerate_identity UNIQUE (currency, day);

ALTER TABLE ONLY public.pricing_exchangerate
    ADD CONSTRAINT pricing_exchangerate_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_feedanswer
    ADD CONSTRAINT pricing_feedanswer_identity UNIQUE (merchant_id, key);

ALTER TABLE ONLY public.pricing_feedanswer
    ADD CONSTRAINT pricing_feedanswer_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_feedkey
    ADD CONSTRAINT pricing_feedkey_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_feedkey
    ADD CONSTRAINT pricing_feedkey_prefix_key UNIQUE (prefix);

ALTER TABLE ONLY public.pricing_feedrate
    ADD CONSTRAINT pricing_feedrate_pkey PRIMARY KEY (merchant_id);

ALTER TABLE ONLY public.pricing_fetchhost
    ADD CONSTRAINT pricing_fetchhost_pkey PRIMARY KEY (host);

ALTER TABLE ONLY public.pricing_heldprice
    ADD CONSTRAINT pricing_heldprice_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_ignoredwebhook
    ADD CONSTRAINT pricing_ignoredwebhook_identity UNIQUE (merchant_id, system);

ALTER TABLE ONLY public.pricing_ignoredwebhook
    ADD CONSTRAINT pricing_ignoredwebhook_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_listing
    ADD CONSTRAINT pricing_listing_identity UNIQUE (merchant_id, source_id);

ALTER TABLE ONLY public.pricing_listing
    ADD CONSTRAINT pricing_listing_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_merchant
    ADD CONSTRAINT pricing_merchant_name_key UNIQUE (name);

ALTER TABLE ONLY public.pricing_merchant
    ADD CONSTRAINT pricing_merchant_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_offer
    ADD CONSTRAINT pricing_offer_identity UNIQUE (wine_id, merchant_id);

ALTER TABLE ONLY public.pricing_offer
    ADD CONSTRAINT pricing_offer_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_picture
    ADD CONSTRAINT pricing_picture_pkey PRIMARY KEY (hash);

ALTER TABLE ONLY public.pricing_pricehistory
    ADD CONSTRAINT pricing_pricehistory_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_pricesource
    ADD CONSTRAINT pricing_pricesource_address_key UNIQUE (address);

ALTER TABLE ONLY public.pricing_pricesource
    ADD CONSTRAINT pricing_pricesource_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_rawbody
    ADD CONSTRAINT pricing_rawbody_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_removedprice
    ADD CONSTRAINT pricing_removedprice_pkey PRIMARY KEY (event_id);

ALTER TABLE ONLY public.pricing_searchword
    ADD CONSTRAINT pricing_searchword_pkey PRIMARY KEY (word);

ALTER TABLE ONLY public.pricing_shoprhythm
    ADD CONSTRAINT pricing_shoprhythm_identity UNIQUE (merchant_id, system);

ALTER TABLE ONLY public.pricing_shoprhythm
    ADD CONSTRAINT pricing_shoprhythm_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_signingsecret
    ADD CONSTRAINT pricing_signingsecret_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_signingsecret
    ADD CONSTRAINT pricing_signingsecret_prefix_key UNIQUE (prefix);

ALTER TABLE ONLY public.pricing_variableproduct
    ADD CONSTRAINT pricing_variableproduct_id UNIQUE (merchant_id, source_id);

ALTER TABLE ONLY public.pricing_variableproduct
    ADD CONSTRAINT pricing_variableproduct_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_wine
    ADD CONSTRAINT pricing_wine_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.pricing_winedocument
    ADD CONSTRAINT pricing_winedocument_pkey PRIMARY KEY (wine_id);

ALTER TABLE ONLY public.pricing_winedocument
    ADD CONSTRAINT pricing_winedocument_place_key UNIQUE (place);

ALTER TABLE ONLY public.pricing_winepicture
    ADD CONSTRAINT pricing_winepicture_pkey PRIMARY KEY (wine_id);

ALTER TABLE ONLY public.processed_messages
    ADD CONSTRAINT processed_messages_pkey PRIMARY KEY (consumer_name, event_id);

ALTER TABLE ONLY public.purchases_card
    ADD CONSTRAINT purchases_card_pkey PRIMARY KEY (user_id);

ALTER TABLE ONLY public.purchases_dispute
    ADD CONSTRAINT purchases_dispute_pkey PRIMARY KEY (dispute_id);

ALTER TABLE ONLY public.purchases_entry
    ADD CONSTRAINT purchases_entry_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.purchases_purchasemail
    ADD CONSTRAINT purchases_mail_identity UNIQUE (purchase_id, kind);

ALTER TABLE ONLY public.purchases_money
    ADD CONSTRAINT purchases_money_identity UNIQUE (purchase_id, kind, provider_id);

ALTER TABLE ONLY public.purchases_money
    ADD CONSTRAINT purchases_money_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.purchases_providerreport
    ADD CONSTRAINT purchases_providerreport_pkey PRIMARY KEY (event_id);

ALTER TABLE ONLY public.purchases_purchase
    ADD CONSTRAINT purchases_purchase_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.purchases_purchase
    ADD CONSTRAINT purchases_purchase_reference_key UNIQUE (reference);

ALTER TABLE ONLY public.purchases_purchase
    ADD CONSTRAINT purchases_purchase_token UNIQUE (buyer_id, token);

ALTER TABLE ONLY public.purchases_purchasemail
    ADD CONSTRAINT purchases_purchasemail_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.purchases_removal
    ADD CONSTRAINT purchases_removal_identity UNIQUE (customer_id, method_id);

ALTER TABLE ONLY public.purchases_removal
    ADD CONSTRAINT purchases_removal_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.purchases_seller
    ADD CONSTRAINT purchases_seller_pkey PRIMARY KEY (merchant_id);

ALTER TABLE ONLY public.purchases_stockitem
    ADD CONSTRAINT purchases_stockitem_identity UNIQUE (merchant_id, wine_id);

ALTER TABLE ONLY public.purchases_stockitem
    ADD CONSTRAINT purchases_stockitem_pkey PRIMARY KEY (id);

CREATE INDEX account_emailaddress_email_03be32b2 ON public.account_emailaddress USING btree (email);

CREATE INDEX account_emailaddress_email_03be32b2_like ON public.account_emailaddress USING btree (email varchar_pattern_ops);

CREATE INDEX account_emailaddress_user_id_2c513194 ON public.account_emailaddress USING btree (user_id);

CREATE INDEX account_emailconfirmation_email_address_id_5b7f8c58 ON public.account_emailconfirmation USING btree (email_address_id);

CREATE INDEX account_emailconfirmation_key_f43612bd_like ON public.account_emailconfirmation USING btree (key varchar_pattern_ops);

CREATE INDEX accounts_accountmail_user_id_900eda0b ON public.accounts_accountmail USING btree (user_id);

CREATE INDEX accounts_cacheentry_expires_at_61309eed ON public.accounts_cacheentry USING btree (expires_at);

CREATE INDEX accounts_cacheentry_key_bb044f31_like ON public.accounts_cacheentry USING btree (key text_pattern_ops);

CREATE INDEX accounts_session_expire_date_5bbfba7c ON public.accounts_session USING btree (expire_date);

CREATE INDEX accounts_session_session_key_b186966f_like ON public.accounts_session USING btree (session_key varchar_pattern_ops);

CREATE INDEX accounts_session_user_id_d5aaed01 ON public.accounts_session USING btree (user_id);

CREATE INDEX accounts_user_email_b2644a56_like ON public.accounts_user USING btree (email varchar_pattern_ops);

CREATE INDEX accounts_user_groups_group_id_bd11a704 ON public.accounts_user_groups USING btree (group_id);

CREATE INDEX accounts_user_groups_user_id_52b62117 ON public.accounts_user_groups USING btree (user_id);

CREATE INDEX accounts_user_user_permissions_permission_id_113bb443 ON public.accounts_user_user_permissions USING btree (permission_id);

CREATE INDEX accounts_user_user_permissions_user_id_e4f0a161 ON public.accounts_user_user_permissions USING btree (user_id);

CREATE INDEX alerts_alert_currency ON public.alerts_alert USING btree (currency) WHERE (NOT ((currency)::text = 'USD'::text));

CREATE INDEX alerts_alert_deleted ON public.alerts_alert USING btree (deleted_at) WHERE (deleted_at IS NOT NULL);

CREATE INDEX alerts_alert_merchant ON public.alerts_alert USING btree (merchant_id) WHERE (merchant_id IS NOT NULL);

CREATE INDEX alerts_alert_recheck ON public.alerts_alert USING btree (recheck_at) WHERE (recheck_at IS NOT NULL);

CREATE INDEX alerts_alert_snoozed ON public.alerts_alert USING btree (snoozed_until) WHERE (snoozed_until IS NOT NULL);

CREATE INDEX alerts_alert_to_match ON public.alerts_alert USING btree (wine_id, state, currency, target) WHERE ((NOT ((state)::text = 'paused'::text)) AND (deleted_at IS NULL));

CREATE INDEX alerts_alert_user_id_f5648313 ON public.alerts_alert USING btree (user_id);

CREATE INDEX alerts_alert_without_target ON public.alerts_alert USING btree (wine_id, merchant_id, low_days) WHERE ((deleted_at IS NULL) AND (target IS NULL));

CREATE INDEX alerts_atomfeed_token_sha256_cdcdbb4c_like ON public.alerts_atomfeed USING btree (token_sha256 varchar_pattern_ops);

CREATE INDEX alerts_channel_live ON public.alerts_channel USING btree (user_id) WHERE (off_at IS NULL);

CREATE INDEX alerts_channel_user_id_39d0f272 ON public.alerts_channel USING btree (user_id);

CREATE INDEX alerts_channeldelivery_notification_id_2680aaa9 ON public.alerts_channeldelivery USING btree (notification_id);

CREATE UNIQUE INDEX alerts_channeldelivery_one_test ON public.alerts_channeldelivery USING btree (channel_id) WHERE ((notification_id IS NULL) AND ((state)::text = 'queued'::text));

CREATE INDEX alerts_decision_event ON public.alerts_decision USING btree (event_id);

CREATE INDEX alerts_notification_unread ON public.alerts_notification USING btree (alert_id) WHERE (read_at IS NULL);

CREATE INDEX alerts_pagerequest_alert_id_0d6fefa3 ON public.alerts_pagerequest USING btree (alert_id);

CREATE INDEX alerts_pagerequest_created_at_113707ce ON public.alerts_pagerequest USING btree (created_at);

CREATE INDEX alerts_pagerequest_source_id_0699b2ec ON public.alerts_pagerequest USING btree (source_id);

CREATE INDEX alerts_pagerequest_user_id_38e51abc ON public.alerts_pagerequest USING btree (user_id);

CREATE INDEX alerts_pendingalert_created_at_55d79a1c ON public.alerts_pendingalert USING btree (created_at);

CREATE INDEX alerts_pendingalert_wine_id_84f9de90 ON public.alerts_pendingalert USING btree (wine_id);

CREATE INDEX alerts_pendingalert_wine_id_84f9de90_like ON public.alerts_pendingalert USING btree (wine_id varchar_pattern_ops);

CREATE INDEX alerts_unsubscribekey_sha256_abf1e5e6_like ON public.alerts_unsubscribekey USING btree (sha256 varchar_pattern_ops);

CREATE INDEX auth_group_name_a6ea08ec_like ON public.auth_group USING btree (name varchar_pattern_ops);

CREATE INDEX auth_group_permissions_group_id_b120cbf9 ON public.auth_group_permissions USING btree (group_id);

CREATE INDEX auth_group_permissions_permission_id_84c5c92e ON public.auth_group_permissions USING btree (permission_id);

CREATE INDEX auth_permission_content_type_id_2f476e4b ON public.auth_permission USING btree (content_type_id);

CREATE INDEX cellars_bottle_cellar_id_c5abed03 ON public.cellars_bottle USING btree (cellar_id);

CREATE INDEX cellars_bottle_imported_by_id_e31c76cb ON public.cellars_bottle USING btree (imported_by_id);

CREATE INDEX cellars_bottle_of_wine ON public.cellars_bottle USING btree (wine_id) WHERE (wine_id IS NOT NULL);

CREATE INDEX cellars_consumption_bottle_id_f0ef6b4d ON public.cellars_consumption USING btree (bottle_id);

CREATE INDEX cellars_import_cellar_id_494302c9 ON public.cellars_import USING btree (cellar_id);

CREATE INDEX cellars_valuationlines_day_d6ea0b81 ON public.cellars_valuationlines USING btree (day);

CREATE INDEX django_admin_log_content_type_id_c4bce8eb ON public.django_admin_log USING btree (content_type_id);

CREATE INDEX django_admin_log_user_id_c564eba6 ON public.django_admin_log USING btree (user_id);

CREATE INDEX django_session_expire_date_a5c62663 ON public.django_session USING btree (expire_date);

CREATE INDEX django_session_session_key_c0390e0f_like ON public.django_session USING btree (session_key varchar_pattern_ops);

CREATE INDEX jobs_audit_letters ON public.jobs_audit USING gin (letter_ids);

CREATE INDEX jobs_breaker_name_b4919c29_like ON public.jobs_breaker USING btree (name varchar_pattern_ops);

CREATE INDEX jobs_deadletter_age ON public.jobs_deadletter USING btree (dead_lettered_at, id);

CREATE INDEX jobs_deadletter_event ON public.jobs_deadletter USING btree (event_id);

CREATE INDEX jobs_deadletter_goes ON public.jobs_deadletter USING btree (subscription_name, dead_lettered_at) WHERE (waits_from IS NOT NULL);

CREATE INDEX jobs_deadletter_kind ON public.jobs_deadletter USING btree (fingerprint, dead_lettered_at, id);

CREATE INDEX jobs_deadletter_origin ON public.jobs_deadletter USING btree (origin, dead_lettered_at, id);

CREATE INDEX jobs_deadletter_redrive ON public.jobs_deadletter USING btree (redrive_id, outcome, id) WHERE (redrive_id IS NOT NULL);

CREATE INDEX jobs_deadletter_sub ON public.jobs_deadletter USING btree (subscription_name, dead_lettered_at, id);

CREATE INDEX jobs_deadletter_waits ON public.jobs_deadletter USING btree (subscription_name, waits_from) WHERE (waits_from IS NOT NULL);

CREATE UNIQUE INDEX jobs_incident_one_open ON public.jobs_incident USING btree (alarm, subject) WHERE (closed_at IS NULL);

CREATE INDEX jobs_incident_untold ON public.jobs_incident USING btree (opened_at) WHERE ((closed_at IS NULL) AND (told_at IS NULL));

CREATE INDEX jobs_job_name_84b28495_like ON public.jobs_job USING btree (name varchar_pattern_ops);

CREATE INDEX jobs_lock_job_10737a80_like ON public.jobs_lock USING btree (job varchar_pattern_ops);

CREATE INDEX jobs_message_caused_by ON ONLY public.jobs_message USING btree (((attributes ->> 'caused_by'::text))) WHERE ((attributes ->> 'caused_by'::text) IS NOT NULL);

CREATE INDEX jobs_message_event ON ONLY public.jobs_message USING btree (event_id);

CREATE INDEX jobs_message_default_event_id_idx ON public.jobs_message_default USING btree (event_id);

CREATE INDEX jobs_message_default_expr_idx ON public.jobs_message_default USING btree (((attributes ->> 'caused_by'::text))) WHERE ((attributes ->> 'caused_by'::text) IS NOT NULL);

CREATE INDEX jobs_message_trace ON ONLY public.jobs_message USING btree (substr((attributes ->> 'traceparent'::text), 4, 32)) WHERE ((attributes ->> 'traceparent'::text) IS NOT NULL);

CREATE INDEX jobs_message_default_substr_idx ON public.jobs_message_default USING btree (substr((attributes ->> 'traceparent'::text), 4, 32)) WHERE ((attributes ->> 'traceparent'::text) IS NOT NULL);

CREATE INDEX jobs_notice_untold ON public.jobs_notice USING btree (id) WHERE (told_at IS NULL);

CREATE INDEX jobs_past_delivery_age ON public.jobs_past_delivery USING btree (settled_at);

CREATE INDEX jobs_past_delivery_event ON public.jobs_past_delivery USING btree (event_id);

CREATE UNIQUE INDEX jobs_run_one_running ON public.jobs_run USING btree (job) WHERE ((outcome)::text = 'running'::text);

CREATE INDEX jobs_run_ran ON public.jobs_run USING btree (job, ended_at DESC) WHERE ((outcome)::text = 'ran'::text);

CREATE INDEX jobs_run_waiting ON public.jobs_run USING btree (job, due_at) WHERE ((outcome)::text = 'waiting'::text);

CREATE INDEX jobs_subscription_name_ee838ca7_like ON public.jobs_subscription USING btree (name varchar_pattern_ops);

CREATE INDEX mfa_authenticator_user_id_0c3a50c0 ON public.mfa_authenticator USING btree (user_id);

CREATE INDEX pricing_availability_of_wine ON public.pricing_availability USING btree (wine_id, observed_at);

CREATE INDEX pricing_biggestdrop_wine_id_5e8951df_like ON public.pricing_biggestdrop USING btree (wine_id varchar_pattern_ops);

CREATE INDEX pricing_catalogue_age ON public.pricing_cataloguefile USING btree (received_at);

CREATE UNIQUE INDEX pricing_catalogue_one_at_a_time ON public.pricing_cataloguefile USING btree (merchant_id) WHERE ((status)::text = ANY ((ARRAY['reading'::character varying, 'applying'::character varying])::text[]));

CREATE INDEX pricing_cataloguefile_merchant_id_f27280c8 ON public.pricing_cataloguefile USING btree (merchant_id);

CREATE INDEX pricing_cataloguefile_merchant_id_f27280c8_like ON public.pricing_cataloguefile USING btree (merchant_id varchar_pattern_ops);

CREATE INDEX pricing_catalogueremark_of ON public.pricing_catalogueremark USING btree (file_id, kind, id);

CREATE INDEX pricing_cataloguesettings_merchant_id_6adf96c6_like ON public.pricing_cataloguesettings USING btree (merchant_id varchar_pattern_ops);

CREATE INDEX pricing_document_price ON public.pricing_winedocument USING btree (price_band);

CREATE INDEX pricing_document_vintage ON public.pricing_winedocument USING btree (vintage, place);

CREATE INDEX pricing_document_words ON public.pricing_winedocument USING gin (words) WITH (fastupdate=off);

CREATE INDEX pricing_feedanswer_age ON public.pricing_feedanswer USING btree (created_at);

CREATE INDEX pricing_feedkey_merchant_id_ea820d0c ON public.pricing_feedkey USING btree (merchant_id);

CREATE INDEX pricing_feedkey_merchant_id_ea820d0c_like ON public.pricing_feedkey USING btree (merchant_id varchar_pattern_ops);

CREATE INDEX pricing_feedkey_prefix_274e7e2f_like ON public.pricing_feedkey USING btree (prefix varchar_pattern_ops);

CREATE INDEX pricing_feedrate_merchant_id_0aa0ac12_like ON public.pricing_feedrate USING btree (merchant_id varchar_pattern_ops);

CREATE INDEX pricing_fetchhost_host_3c4115ec_like ON public.pricing_fetchhost USING btree (host text_pattern_ops);

CREATE INDEX pricing_heldprice_merchant_id_7aca917b ON public.pricing_heldprice USING btree (merchant_id);

CREATE INDEX pricing_heldprice_merchant_id_7aca917b_like ON public.pricing_heldprice USING btree (merchant_id varchar_pattern_ops);

CREATE INDEX pricing_heldprice_of_wine ON public.pricing_heldprice USING btree (merchant_id, wine_id);

CREATE INDEX pricing_heldprice_wine_id_df93835a ON public.pricing_heldprice USING btree (wine_id);

CREATE INDEX pricing_heldprice_wine_id_df93835a_like ON public.pricing_heldprice USING btree (wine_id varchar_pattern_ops);

CREATE INDEX pricing_history_of_wine ON public.pricing_pricehistory USING btree (wine_id, observed_at);

CREATE INDEX pricing_listing_waiting ON public.pricing_listing USING btree (created_at) WHERE ((set_aside_at IS NULL) AND (wine_id IS NULL));

CREATE INDEX pricing_listing_wine_id_991a5a14 ON public.pricing_listing USING btree (wine_id);

CREATE INDEX pricing_listing_wine_id_991a5a14_like ON public.pricing_listing USING btree (wine_id varchar_pattern_ops);

CREATE INDEX pricing_merchant_id_148f47ec_like ON public.pricing_merchant USING btree (id varchar_pattern_ops);

CREATE INDEX pricing_merchant_name_b625f0cc_like ON public.pricing_merchant USING btree (name varchar_pattern_ops);

CREATE INDEX pricing_offer_merchant_id_6af34885 ON public.pricing_offer USING btree (merchant_id);

CREATE INDEX pricing_offer_merchant_id_6af34885_like ON public.pricing_offer USING btree (merchant_id varchar_pattern_ops);

CREATE INDEX pricing_picture_hash_f052fa6c_like ON public.pricing_picture USING btree (hash varchar_pattern_ops);

CREATE INDEX pricing_picture_unused ON public.pricing_picture USING btree (unused_since) WHERE (unused_since IS NOT NULL);

CREATE INDEX pricing_pricesource_address_814a72aa_like ON public.pricing_pricesource USING btree (address varchar_pattern_ops);

CREATE INDEX pricing_pricesource_file_id_73d46a72 ON public.pricing_pricesource USING btree (file_id);

CREATE INDEX pricing_pricesource_merchant_id_1ad98420 ON public.pricing_pricesource USING btree (merchant_id);

CREATE INDEX pricing_pricesource_merchant_id_1ad98420_like ON public.pricing_pricesource USING btree (merchant_id varchar_pattern_ops);

CREATE INDEX pricing_pricesource_wine_id_77daf759 ON public.pricing_pricesource USING btree (wine_id);

CREATE INDEX pricing_pricesource_wine_id_77daf759_like ON public.pricing_pricesource USING btree (wine_id varchar_pattern_ops);

CREATE INDEX pricing_rawbody_age ON public.pricing_rawbody USING btree (received_at);

CREATE INDEX pricing_removedprice_event_id_fe06786e_like ON public.pricing_removedprice USING btree (event_id text_pattern_ops);

CREATE INDEX pricing_removedprice_wine_id_2025da30 ON public.pricing_removedprice USING btree (wine_id);

CREATE INDEX pricing_removedprice_wine_id_2025da30_like ON public.pricing_removedprice USING btree (wine_id varchar_pattern_ops);

CREATE INDEX pricing_searchword_parts ON public.pricing_searchword USING gin (parts) WITH (fastupdate=off);

CREATE INDEX pricing_searchword_word_ef3a37d0_like ON public.pricing_searchword USING btree (word varchar_pattern_ops);

CREATE INDEX pricing_signingsecret_merchant_id_4e2764cf ON public.pricing_signingsecret USING btree (merchant_id);

CREATE INDEX pricing_signingsecret_merchant_id_4e2764cf_like ON public.pricing_signingsecret USING btree (merchant_id varchar_pattern_ops);

CREATE INDEX pricing_signingsecret_prefix_a8d8d569_like ON public.pricing_signingsecret USING btree (prefix varchar_pattern_ops);

CREATE INDEX pricing_source_due ON public.pricing_pricesource USING btree (due_at) WHERE ((followed_at IS NOT NULL) AND (stopped_at IS NULL));

CREATE UNIQUE INDEX pricing_source_of_merchant ON public.pricing_pricesource USING btree (merchant_id) WHERE (NOT ((kind)::text = 'page'::text));

CREATE INDEX pricing_wine_by_gtin ON public.pricing_wine USING btree (gtin) WHERE (NOT ((gtin)::text = ''::text));

CREATE INDEX pricing_wine_by_lwin ON public.pricing_wine USING btree (lwin) WHERE (NOT ((lwin)::text = ''::text));

CREATE INDEX pricing_wine_by_names ON public.pricing_wine USING gin (names);

CREATE INDEX pricing_wine_by_vintage ON public.pricing_wine USING btree (vintage);

CREATE INDEX pricing_wine_by_words ON public.pricing_wine USING gin (words);

CREATE INDEX pricing_wine_id_2867689d_like ON public.pricing_wine USING btree (id varchar_pattern_ops);

CREATE INDEX pricing_winedocument_place_8c94a0d9_like ON public.pricing_winedocument USING btree (place text_pattern_ops);

CREATE INDEX pricing_winedocument_wine_id_da3a5d64_like ON public.pricing_winedocument USING btree (wine_id varchar_pattern_ops);

CREATE INDEX pricing_winepicture_picture_id_e86d36ef ON public.pricing_winepicture USING btree (picture_id);

CREATE INDEX pricing_winepicture_picture_id_e86d36ef_like ON public.pricing_winepicture USING btree (picture_id varchar_pattern_ops);

CREATE INDEX pricing_winepicture_wine_id_4061b747_like ON public.pricing_winepicture USING btree (wine_id varchar_pattern_ops);

CREATE INDEX purchases_by_intent ON public.purchases_purchase USING btree (intent_id) WHERE (NOT ((intent_id)::text = ''::text));

CREATE INDEX purchases_canceled ON public.purchases_purchase USING btree (id) WHERE ((canceled_at IS NOT NULL) AND ((state)::text = 'completed'::text));

CREATE INDEX purchases_dispute_dispute_id_36674947_like ON public.purchases_dispute USING btree (dispute_id varchar_pattern_ops);

CREATE INDEX purchases_dispute_purchase_id_bbf64619 ON public.purchases_dispute USING btree (purchase_id);

CREATE INDEX purchases_entries_of ON public.purchases_entry USING btree (purchase_id, id);

CREATE INDEX purchases_of_buyer ON public.purchases_purchase USING btree (buyer_id, id DESC) WHERE (buyer_id IS NOT NULL);

CREATE INDEX purchases_of_item ON public.purchases_purchase USING btree (item_id, changed_at);

CREATE INDEX purchases_providerreport_event_id_cb4d107e_like ON public.purchases_providerreport USING btree (event_id varchar_pattern_ops);

CREATE INDEX purchases_providerreport_received_at_6a5622f0 ON public.purchases_providerreport USING btree (received_at);

CREATE INDEX purchases_purchase_reference_753eec60_like ON public.purchases_purchase USING btree (reference varchar_pattern_ops);

CREATE INDEX purchases_seller_merchant_id_7d32cb4f_like ON public.purchases_seller USING btree (merchant_id varchar_pattern_ops);

CREATE INDEX purchases_stockitem_wine_id_6b192437 ON public.purchases_stockitem USING btree (wine_id);

CREATE INDEX purchases_stockitem_wine_id_6b192437_like ON public.purchases_stockitem USING btree (wine_id varchar_pattern_ops);

CREATE INDEX purchases_to_forget ON public.purchases_purchase USING btree (id) WHERE ((buyer_id IS NULL) AND (NOT ((customer_id)::text = ''::text)));

CREATE INDEX purchases_to_forget_address ON public.purchases_purchase USING btree (id) WHERE ((buyer_id IS NULL) AND (NOT (ship_to = ''::text)));

CREATE INDEX purchases_under_way ON public.purchases_purchase USING btree (changed_at) WHERE (NOT ((state)::text = ANY ((ARRAY['completed'::character varying, 'refunded'::character varying, 'released'::character varying, 'resolved'::character varying])::text[])));

CREATE UNIQUE INDEX unique_authenticator_type ON public.mfa_authenticator USING btree (user_id, type) WHERE ((type)::text = ANY ((ARRAY['totp'::character varying, 'recovery_codes'::character varying])::text[]));

CREATE UNIQUE INDEX unique_primary_email ON public.account_emailaddress USING btree (user_id, "primary") WHERE "primary";

CREATE UNIQUE INDEX unique_verified_email ON public.account_emailaddress USING btree (email) WHERE verified;

ALTER INDEX public.jobs_message_event ATTACH PARTITION public.jobs_message_default_event_id_idx;

ALTER INDEX public.jobs_message_caused_by ATTACH PARTITION public.jobs_message_default_expr_idx;

ALTER INDEX public.jobs_message_pkey ATTACH PARTITION public.jobs_message_default_pkey;

ALTER INDEX public.jobs_message_trace ATTACH PARTITION public.jobs_message_default_substr_idx;

CREATE TRIGGER jobs_audit_row BEFORE DELETE OR UPDATE ON public.jobs_audit FOR EACH STATEMENT EXECUTE FUNCTION public.jobs_audit_is_append_only();

ALTER TABLE public.jobs_audit ENABLE ALWAYS TRIGGER jobs_audit_row;

CREATE TRIGGER jobs_audit_whole BEFORE TRUNCATE ON public.jobs_audit FOR EACH STATEMENT EXECUTE FUNCTION public.jobs_audit_is_append_only();

ALTER TABLE public.jobs_audit ENABLE ALWAYS TRIGGER jobs_audit_whole;

CREATE TRIGGER jobs_tally_deleted AFTER DELETE ON public.jobs_deadletter REFERENCING OLD TABLE AS stale FOR EACH STATEMENT EXECUTE FUNCTION public.jobs_tally_deleted();

CREATE TRIGGER jobs_tally_inserted AFTER INSERT ON public.jobs_deadletter REFERENCING NEW TABLE AS fresh FOR EACH STATEMENT EXECUTE FUNCTION public.jobs_tally_inserted();

CREATE TRIGGER jobs_tally_updated AFTER UPDATE ON public.jobs_deadletter REFERENCING OLD TABLE AS stale NEW TABLE AS fresh FOR EACH STATEMENT EXECUTE FUNCTION public.jobs_tally_updated();

CREATE TRIGGER pricing_price_band AFTER INSERT OR UPDATE OF best_usd ON public.pricing_winedocument FOR EACH ROW WHEN ((new.price_band <> public.pricing_price_band(new.best_usd))) EXECUTE FUNCTION public.pricing_keep_price_band();

CREATE TRIGGER purchases_entry_rows BEFORE DELETE OR UPDATE ON public.purchases_entry FOR EACH STATEMENT EXECUTE FUNCTION public.purchases_append_only();

ALTER TABLE public.purchases_entry ENABLE ALWAYS TRIGGER purchases_entry_rows;

CREATE TRIGGER purchases_money_fee BEFORE UPDATE ON public.purchases_money FOR EACH ROW EXECUTE FUNCTION public.purchases_money_fee_only();

ALTER TABLE public.purchases_money ENABLE ALWAYS TRIGGER purchases_money_fee;

CREATE TRIGGER purchases_money_rows BEFORE DELETE ON public.purchases_money FOR EACH STATEMENT EXECUTE FUNCTION public.purchases_append_only();

ALTER TABLE public.purchases_money ENABLE ALWAYS TRIGGER purchases_money_rows;

ALTER TABLE ONLY public.account_emailaddress
    ADD CONSTRAINT account_emailaddress_user_id_2c513194_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.account_emailconfirmation
    ADD CONSTRAINT account_emailconfirm_email_address_id_5b7f8c58_fk_account_e FOREIGN KEY (email_address_id) REFERENCES public.account_emailaddress(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.accounts_accountmail
    ADD CONSTRAINT accounts_accountmail_user_id_900eda0b_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.accounts_user_groups
    ADD CONSTRAINT accounts_user_groups_group_id_bd11a704_fk_auth_group_id FOREIGN KEY (group_id) REFERENCES public.auth_group(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.accounts_user_groups
    ADD CONSTRAINT accounts_user_groups_user_id_52b62117_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.accounts_user_user_permissions
    ADD CONSTRAINT accounts_user_user_p_permission_id_113bb443_fk_auth_perm FOREIGN KEY (permission_id) REFERENCES public.auth_permission(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.accounts_user_user_permissions
    ADD CONSTRAINT accounts_user_user_p_user_id_e4f0a161_fk_accounts_ FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_alert
    ADD CONSTRAINT alerts_alert_merchant_id_1671c6c5_fk_pricing_merchant_id FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_alert
    ADD CONSTRAINT alerts_alert_user_id_f5648313_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_alert
    ADD CONSTRAINT alerts_alert_wine_id_fd7e3754_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_atomfeed
    ADD CONSTRAINT alerts_atomfeed_user_id_814732f8_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_channel
    ADD CONSTRAINT alerts_channel_user_id_39d0f272_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_channeldelivery
    ADD CONSTRAINT alerts_channeldelive_notification_id_2680aaa9_fk_alerts_no FOREIGN KEY (notification_id) REFERENCES public.alerts_notification(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_channeldelivery
    ADD CONSTRAINT alerts_channeldelivery_channel_id_0f9959f3_fk_alerts_channel_id FOREIGN KEY (channel_id) REFERENCES public.alerts_channel(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_decision
    ADD CONSTRAINT alerts_decision_alert_id_30045dfd_fk_alerts_alert_id FOREIGN KEY (alert_id) REFERENCES public.alerts_alert(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_digest
    ADD CONSTRAINT alerts_digest_user_id_22eb33da_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_mailwish
    ADD CONSTRAINT alerts_mailwish_user_id_d21e53a9_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_notification
    ADD CONSTRAINT alerts_notification_alert_id_8cf1c438_fk_alerts_alert_id FOREIGN KEY (alert_id) REFERENCES public.alerts_alert(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_pagerequest
    ADD CONSTRAINT alerts_pagerequest_alert_id_0d6fefa3_fk_alerts_alert_id FOREIGN KEY (alert_id) REFERENCES public.alerts_alert(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_pagerequest
    ADD CONSTRAINT alerts_pagerequest_source_id_0699b2ec_fk_pricing_pricesource_id FOREIGN KEY (source_id) REFERENCES public.pricing_pricesource(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_pagerequest
    ADD CONSTRAINT alerts_pagerequest_user_id_38e51abc_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_pendingalert
    ADD CONSTRAINT alerts_pendingalert_wine_id_84f9de90_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_seenprice
    ADD CONSTRAINT alerts_seenprice_merchant_id_488826b1_fk_pricing_merchant_id FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_seenprice
    ADD CONSTRAINT alerts_seenprice_wine_id_a2c80602_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.alerts_suppression
    ADD CONSTRAINT alerts_suppression_user_id_d89d831a_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.auth_group_permissions
    ADD CONSTRAINT auth_group_permissio_permission_id_84c5c92e_fk_auth_perm FOREIGN KEY (permission_id) REFERENCES public.auth_permission(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.auth_group_permissions
    ADD CONSTRAINT auth_group_permissions_group_id_b120cbf9_fk_auth_group_id FOREIGN KEY (group_id) REFERENCES public.auth_group(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.auth_permission
    ADD CONSTRAINT auth_permission_content_type_id_2f476e4b_fk_django_co FOREIGN KEY (content_type_id) REFERENCES public.django_content_type(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.cellars_bottle
    ADD CONSTRAINT cellars_bottle_cellar_id_c5abed03_fk_cellars_cellar_id FOREIGN KEY (cellar_id) REFERENCES public.cellars_cellar(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.cellars_bottle
    ADD CONSTRAINT cellars_bottle_imported_by_id_e31c76cb_fk_cellars_import_id FOREIGN KEY (imported_by_id) REFERENCES public.cellars_import(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.cellars_bottle
    ADD CONSTRAINT cellars_bottle_wine_id_a3e22118_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.cellars_cellar
    ADD CONSTRAINT cellars_cellar_owner_id_07ca4485_fk_accounts_user_id FOREIGN KEY (owner_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.cellars_consumption
    ADD CONSTRAINT cellars_consumption_bottle_id_f0ef6b4d_fk_cellars_bottle_id FOREIGN KEY (bottle_id) REFERENCES public.cellars_bottle(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.cellars_import
    ADD CONSTRAINT cellars_import_cellar_id_494302c9_fk_cellars_cellar_id FOREIGN KEY (cellar_id) REFERENCES public.cellars_cellar(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.cellars_valuation
    ADD CONSTRAINT cellars_valuation_cellar_id_8d216cf5_fk_cellars_cellar_id FOREIGN KEY (cellar_id) REFERENCES public.cellars_cellar(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.django_admin_log
    ADD CONSTRAINT django_admin_log_content_type_id_c4bce8eb_fk_django_co FOREIGN KEY (content_type_id) REFERENCES public.django_content_type(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.django_admin_log
    ADD CONSTRAINT django_admin_log_user_id_c564eba6_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.jobs_deadletter
    ADD CONSTRAINT jobs_deadletter_redrive_id_a44a68e4_fk_jobs_redrive_id FOREIGN KEY (redrive_id) REFERENCES public.jobs_redrive(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.jobs_lock
    ADD CONSTRAINT jobs_lock_job_10737a80_fk_jobs_job_name FOREIGN KEY (job) REFERENCES public.jobs_job(name) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.jobs_lock
    ADD CONSTRAINT jobs_lock_run_id_be53405d_fk_jobs_run_id FOREIGN KEY (run_id) REFERENCES public.jobs_run(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.jobs_notice
    ADD CONSTRAINT jobs_notice_incident_id_11d6f69d_fk_jobs_incident_id FOREIGN KEY (incident_id) REFERENCES public.jobs_incident(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.jobs_run
    ADD CONSTRAINT jobs_run_job_e022d1be_fk_jobs_job_name FOREIGN KEY (job) REFERENCES public.jobs_job(name) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.mfa_authenticator
    ADD CONSTRAINT mfa_authenticator_user_id_0c3a50c0_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_biggestdrop
    ADD CONSTRAINT pricing_biggestdrop_wine_id_5e8951df_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_cataloguefile
    ADD CONSTRAINT pricing_cataloguefil_merchant_id_f27280c8_fk_pricing_m FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_cataloguepiece
    ADD CONSTRAINT pricing_cataloguepie_file_id_6a4b1d52_fk_pricing_c FOREIGN KEY (file_id) REFERENCES public.pricing_cataloguefile(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_catalogueremark
    ADD CONSTRAINT pricing_cataloguerem_file_id_22edf5bb_fk_pricing_c FOREIGN KEY (file_id) REFERENCES public.pricing_cataloguefile(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_cataloguesettings
    ADD CONSTRAINT pricing_catalogueset_merchant_id_6adf96c6_fk_pricing_m FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_feedkey
    ADD CONSTRAINT pricing_feedkey_merchant_id_ea820d0c_fk_pricing_merchant_id FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_heldprice
    ADD CONSTRAINT pricing_heldprice_merchant_id_7aca917b_fk_pricing_merchant_id FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_heldprice
    ADD CONSTRAINT pricing_heldprice_wine_id_df93835a_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_ignoredwebhook
    ADD CONSTRAINT pricing_ignoredwebho_merchant_id_d8de97cc_fk_pricing_m FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_listing
    ADD CONSTRAINT pricing_listing_merchant_id_a072f272_fk_pricing_merchant_id FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_listing
    ADD CONSTRAINT pricing_listing_wine_id_991a5a14_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_offer
    ADD CONSTRAINT pricing_offer_merchant_id_6af34885_fk_pricing_merchant_id FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_offer
    ADD CONSTRAINT pricing_offer_wine_id_800b61bc_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_pricesource
    ADD CONSTRAINT pricing_pricesource_file_id_73d46a72_fk_pricing_c FOREIGN KEY (file_id) REFERENCES public.pricing_cataloguefile(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_pricesource
    ADD CONSTRAINT pricing_pricesource_merchant_id_1ad98420_fk_pricing_merchant_id FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_pricesource
    ADD CONSTRAINT pricing_pricesource_wine_id_77daf759_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_shoprhythm
    ADD CONSTRAINT pricing_shoprhythm_merchant_id_6108d320_fk_pricing_merchant_id FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_signingsecret
    ADD CONSTRAINT pricing_signingsecre_merchant_id_4e2764cf_fk_pricing_m FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_variableproduct
    ADD CONSTRAINT pricing_variableprod_merchant_id_0cec80dc_fk_pricing_m FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_winedocument
    ADD CONSTRAINT pricing_winedocument_wine_id_da3a5d64_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_winepicture
    ADD CONSTRAINT pricing_winepicture_picture_id_e86d36ef_fk_pricing_picture_hash FOREIGN KEY (picture_id) REFERENCES public.pricing_picture(hash) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.pricing_winepicture
    ADD CONSTRAINT pricing_winepicture_wine_id_4061b747_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.purchases_card
    ADD CONSTRAINT purchases_card_user_id_33b0cc2b_fk_accounts_user_id FOREIGN KEY (user_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.purchases_dispute
    ADD CONSTRAINT purchases_dispute_purchase_id_bbf64619_fk_purchases_purchase_id FOREIGN KEY (purchase_id) REFERENCES public.purchases_purchase(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.purchases_entry
    ADD CONSTRAINT purchases_entry_purchase_id_f9227d82_fk_purchases_purchase_id FOREIGN KEY (purchase_id) REFERENCES public.purchases_purchase(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.purchases_money
    ADD CONSTRAINT purchases_money_purchase_id_2bf209cd_fk_purchases_purchase_id FOREIGN KEY (purchase_id) REFERENCES public.purchases_purchase(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.purchases_purchase
    ADD CONSTRAINT purchases_purchase_buyer_id_b7fe7909_fk_accounts_user_id FOREIGN KEY (buyer_id) REFERENCES public.accounts_user(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.purchases_purchase
    ADD CONSTRAINT purchases_purchase_item_id_8d987d93_fk_purchases_stockitem_id FOREIGN KEY (item_id) REFERENCES public.purchases_stockitem(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.purchases_purchasemail
    ADD CONSTRAINT purchases_purchasema_purchase_id_4c1958d0_fk_purchases FOREIGN KEY (purchase_id) REFERENCES public.purchases_purchase(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.purchases_seller
    ADD CONSTRAINT purchases_seller_merchant_id_7d32cb4f_fk_pricing_merchant_id FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.purchases_stockitem
    ADD CONSTRAINT purchases_stockitem_merchant_id_5b97493b_fk_pricing_merchant_id FOREIGN KEY (merchant_id) REFERENCES public.pricing_merchant(id) DEFERRABLE INITIALLY DEFERRED;

ALTER TABLE ONLY public.purchases_stockitem
    ADD CONSTRAINT purchases_stockitem_wine_id_6b192437_fk_pricing_wine_id FOREIGN KEY (wine_id) REFERENCES public.pricing_wine(id) DEFERRABLE INITIALLY DEFERRED;

REVOKE ALL ON FUNCTION public.accounts_hash_sessions(most integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION public.jobs_analyze(tables regclass[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION public.jobs_create_month(month timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION public.jobs_drop_months(older_than timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION public.jobs_make_months(ahead integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION public.jobs_move_month() FROM PUBLIC;

REVOKE ALL ON FUNCTION public.pricing_stage_create(name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION public.pricing_stage_create(name text, fields text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION public.pricing_stage_drop(name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION public.pricing_stage_finish(name text) FROM PUBLIC;

REVOKE UPDATE, DELETE, TRUNCATE ON TABLE public.jobs_audit FROM CURRENT_USER;

SELECT public.jobs_make_months(3);

INSERT INTO public.django_migrations (app, name, applied)
SELECT split_part(id, '.', 1), split_part(id, '.', 2), now() FROM unnest(ARRAY[
    'contenttypes.0001_initial',
    'contenttypes.0002_remove_content_type_name',
    'auth.0001_initial',
    'auth.0002_alter_permission_name_max_length',
    'auth.0003_alter_user_email_max_length',
    'auth.0004_alter_user_username_opts',
    'auth.0005_alter_user_last_login_null',
    'auth.0006_require_contenttypes_0002',
    'auth.0007_alter_validators_add_error_messages',
    'auth.0008_alter_user_username_max_length',
    'auth.0009_alter_user_last_name_max_length',
    'auth.0010_alter_group_name_max_length',
    'auth.0011_update_proxy_permissions',
    'auth.0012_alter_user_first_name_max_length',
    'accounts.0001_initial',
    'account.0001_initial',
    'account.0002_email_max_length',
    'account.0003_alter_emailaddress_create_unique_verified_email',
    'account.0004_alter_emailaddress_drop_unique_email',
    'account.0005_emailaddress_idx_upper_email',
    'account.0006_emailaddress_lower',
    'account.0007_emailaddress_idx_email',
    'account.0008_emailaddress_unique_primary_email_fixup',
    'account.0009_emailaddress_unique_primary_email',
    'admin.0001_initial',
    'admin.0002_logentry_remove_auto_add',
    'admin.0003_logentry_add_action_flag_choices',
    'accounts.0002_sign_up',
    'accounts.0003_hashed_sessions',
    'accounts.0004_admin_log',
    'accounts.0005_texts',
    'accounts.0006_time_zone_and_currency',
    'accounts.0007_delivery_address',
    'pricing.0001_initial',
    'pricing.0002_feedrate_unlogged',
    'pricing.0003_signing_secret',
    'pricing.0004_listing',
    'pricing.0005_signing_kind',
    'pricing.0006_rates',
    'pricing.0007_catalogues',
    'pricing.0008_projections',
    'pricing.0009_tax_words_turns',
    'pricing.0010_stage_functions',
    'pricing.0011_words_of_names',
    'pricing.0012_look',
    'pricing.0013_logs_unchecked',
    'pricing.0014_file_problems',
    'pricing.0015_shops',
    'pricing.0016_removed_prices',
    'pricing.0017_links',
    'pricing.0018_pictures',
    'pricing.0019_texts',
    'pricing.0020_price_drops',
    'pricing.0021_sources',
    'alerts.0001_initial',
    'alerts.0002_seen_prices',
    'alerts.0003_seen_withdrawn',
    'alerts.0004_kinds_of_alerts',
    'alerts.0005_mail_wishes',
    'alerts.0006_other_ways',
    'alerts.0007_decisions_by_event',
    'alerts.0008_alerts_of_one_merchant',
    'alerts.0009_paused_feed',
    'alerts.0010_rechecks',
    'alerts.0011_recheck_index',
    'alerts.0012_texts',
    'alerts.0013_pending_alerts',
    'alerts.0014_summaries',
    'alerts.0015_price_checks',
    'alerts.0016_unsubscribe_keys',
    'alerts.0017_page_requests',
    'alerts.0018_email_preference',
    'alerts.0019_last_delivery_at',
    'cellars.0001_cellars',
    'cellars.0002_files_as_saved',
    'cellars.0003_texts',
    'cellars.0004_history',
    'jobs.0001_initial',
    'jobs.0002_tables',
    'jobs.0003_controls',
    'jobs.0004_rate',
    'jobs.0005_unqueued_dead_letters',
    'jobs.0006_schedule',
    'jobs.0007_breaker',
    'jobs.0008_case_files',
    'jobs.0009_gauges',
    'jobs.0010_journeys',
    'jobs.0011_owner_functions',
    'jobs.0012_holders',
    'jobs.0013_pace',
    'jobs.0014_months_without_waiting',
    'jobs.0015_attempts',
    'jobs.0016_texts',
    'jobs.0017_causes',
    'jobs.0018_more_attempts',
    'jobs.0019_notified_at',
    'mfa.0001_initial',
    'mfa.0002_authenticator_timestamps',
    'mfa.0003_authenticator_type_uniq',
    'pricing.0022_bottles_in_stock',
    'pricing.0023_forbidden_since',
    'pricing.0024_price_band',
    'pricing.0025_price_band_index',
    'pricing.0026_cached_pages',
    'pricing.0027_help_texts',
    'purchases.0001_purchases',
    'purchases.0002_leaving',
    'purchases.0003_to_forget',
    'purchases.0004_disputes',
    'purchases.0005_late_fees',
    'purchases.0006_texts',
    'purchases.0007_stock_from_feeds',
    'purchases.0008_delivery',
    'purchases.0009_delivery_checked',
    'purchases.0010_shipping',
    'purchases.0011_corrections',
    'purchases.0012_purchases_of_item',
    'purchases.0013_permission_names',
    'sessions.0001_initial',
    'jobs.0020_field_names',
    'pricing.0028_field_names',
    'purchases.0014_field_names',
    'jobs.0021_incident_notification'
]) WITH ORDINALITY AS migration (id, place) ORDER BY place;

SET LOCAL search_path = public;
