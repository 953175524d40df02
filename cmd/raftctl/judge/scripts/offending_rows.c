/* SPDX-License-Identifier: MIT */
/* Reads the run again, and selects the incidents that the terms of a condition object to. */
#include "scripts/offending_rows.h"

#include "command/test_log.h"
#include "record/incident_table.h"
#include "record/overlap_rows.h"
#include "state/metering.h"
#include "view/condition_term.h"

static bool offends_term(const struct raft_run_meter *meter, const struct raft_incident *incident,
                         const struct raft_condition_term *term)
{
    if (term->kind == RAFT_CONDITION_FAILOVERS) {
        return incident->failover != nullptr && raft_run_meter_counts(meter, incident->failover);
    }

    const struct raft_outage *outage = raft_incident_own_outage(incident);
    if (term->kind != RAFT_CONDITION_OUTAGE || outage == nullptr) {
        return false;
    }

    /* An outage offends if it alone would give the term the same value. */
    uint64_t us = raft_run_meter_outage_us(meter, outage);
    return us > 0 && (raft_compare(us, term->test, term->number) != term->negated) == term->holds;
}

static bool offends(const struct raft_run_meter *meter, const struct raft_incident *incident,
                    const struct raft_condition *condition, bool holds)
{
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        const struct raft_condition_term *term = &condition->terms[i];
        if (!term->is_unknown && term->holds == holds && offends_term(meter, incident, term)) {
            return true;
        }
    }
    return false;
}

static bool has_overlap_term(const struct raft_condition *condition, bool holds)
{
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        if (condition->terms[i].kind == RAFT_CONDITION_OVERLAP &&
            condition->terms[i].holds == holds) {
            return true;
        }
    }
    return false;
}

void offending_rows_print(const struct call *call, const struct raft_condition *condition,
                          bool holds)
{
    static struct raft_condition copy; /* static because it is large */
    struct metering metering = {.record = nullptr};
    if (!raft_condition_asks_about_run(condition)) {
        return;
    }

    copy = *condition;
    metering_update(&metering, call, &copy);

    struct raft_incidents incidents;
    raft_incidents_init(&incidents, &metering.meter->timeline, call->view);

    size_t count = 0;
    for (size_t i = 0; i < incidents.count; i++) {
        if (offends(metering.meter, &incidents.list[i], condition, holds)) {
            incidents.list[count++] = incidents.list[i];
        }
    }

    incidents.count = count;
    if (count > 0) {
        incident_table_print_rows(call, &incidents, stderr);
        incident_table_print_rows(call, &incidents, test_log_remarks());
    }

    if (has_overlap_term(condition, holds)) {
        overlap_rows_print(&metering.meter->timeline, stderr);
        overlap_rows_print(&metering.meter->timeline, test_log_remarks());
    }

    raft_incidents_finish(&incidents);
    metering_finish(&metering);
}
