<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="quorate check" tests="3" skipped="0" failures="1" errors="2" time="0.024">
    <testsuite name="lost" tests="3" skipped="0" errors="2" failures="1">
        <properties>
            <property name="taken_at" value="2026-11-24T18:00:00Z"/>
            <property name="backend" value="etcd"/>
            <property name="quorum" value="lost"/>
            <property name="verdict" value="critical"/>
            <property name="serving" value="critical"/>
            <property name="data-safety" value="not checked"/>
            <property name="hardening" value="not checked"/>
        </properties>
        <testcase name="quorum-lost" classname="lost">
            <failure message="1 of 3 voters answers; 2 are needed. No write can succeed." type="critical">1 of 3 voters answers; 2 are needed. No write can succeed.
fix: If a lost voter can start on its own disk, start it, unless `quorate recover plan` finds two histories. If not, `quorate inspect LOGFILE` says why. If too many are lost for good, recover from what is left: `quorate recover run` shows the plan and asks first. Never add a member to a cluster that has lost quorum.</failure>
        </testcase>
        <testcase name="quorum-margin" classname="lost">
            <error message="not evaluated: quorum is lost: see quorum-lost" type="unknown"/>
        </testcase>
        <testcase name="leader-agreement" classname="lost">
            <error message="not evaluated: too few voters answer to elect a leader: see quorum-lost" type="unknown"/>
        </testcase>
    </testsuite>
</testsuites>
