<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="quorate check" tests="3" skipped="0" failures="0" errors="3" time="2.000">
    <testsuite name="silent" tests="3" skipped="0" errors="3" failures="0">
        <properties>
            <property name="taken_at" value="2026-11-24T18:00:00Z"/>
            <property name="backend" value="etcd"/>
            <property name="quorum" value="unknown"/>
            <property name="verdict" value="unknown"/>
            <property name="serving" value="unknown"/>
            <property name="data-safety" value="not checked"/>
            <property name="hardening" value="not checked"/>
        </properties>
        <testcase name="quorum-lost" classname="silent">
            <error message="cannot determine: none of the 3 remembered voters can be reached from this machine" type="unknown"/>
        </testcase>
        <testcase name="quorum-margin" classname="silent">
            <error message="cannot determine: none of the 3 remembered voters can be reached from this machine" type="unknown"/>
        </testcase>
        <testcase name="leader-agreement" classname="silent">
            <error message="cannot determine: no member answered" type="unknown"/>
        </testcase>
    </testsuite>
</testsuites>
